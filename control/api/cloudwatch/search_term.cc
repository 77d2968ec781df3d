#include "control/api/cloudwatch/search_term.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "control/api/cloudwatch/scanner.h"

namespace openefs::control::cloudwatch {
namespace {

using Parsed = absl::StatusOr<SearchTerm>;

bool BeginsToken(const std::string& name, size_t i) {
  if (i == 0 || !absl::ascii_isalnum(name[i - 1])) return true;
  if (absl::ascii_isdigit(name[i]) != absl::ascii_isdigit(name[i - 1])) return true;
  return absl::ascii_isupper(name[i]) &&
         (absl::ascii_islower(name[i - 1]) || absl::ascii_islower(name[i + 1]));
}

// "TotalIOBytes" gives " total io bytes ".
std::string TokensOf(const std::string& name) {
  std::string tokens;
  for (size_t i = 0; i < name.size(); ++i) {
    if (!absl::ascii_isalnum(name[i])) continue;
    if (BeginsToken(name, i)) tokens += ' ';
    tokens += absl::ascii_tolower(name[i]);
  }
  return tokens + ' ';
}

using TokensOfNames = absl::flat_hash_map<std::string, std::string>;

struct Word {
  bool Matches(const std::string& name) const {
    if (is_exact) return name == text;
    if (absl::EqualsIgnoreCase(name, text)) return true;
    const auto [known, is_new] = tokens_of->try_emplace(name);
    if (is_new) known->second = TokensOf(name);
    return absl::StrContains(known->second, tokens);
  }

  std::string text;
  bool is_exact = false;
  std::shared_ptr<TokensOfNames> tokens_of;  // shared by the words of a term
  std::string tokens = TokensOf(text);
};

bool IsDimension(const std::string& name) { return name != "Namespace" && name != "MetricName"; }

// An empty `property` stands for every value and every name of a dimension.
SearchTerm Matching(std::string property, Word word) {
  return [property = std::move(property), word = std::move(word)](const Properties& metric) {
    return std::ranges::any_of(metric, [&](const auto& each) {
      if (!property.empty()) return each.first == property && word.Matches(each.second);
      return word.Matches(each.second) || (IsDimension(each.first) && word.Matches(each.first));
    });
  };
}

template <bool kBoth>
Parsed Join(Parsed left, Parsed right) {
  if (!left.ok() || !right.ok()) return left.ok() ? right : left;
  return SearchTerm([a = *std::move(left), b = *std::move(right)](const Properties& metric) {
    return kBoth ? a(metric) && b(metric) : a(metric) || b(metric);
  });
}

class Parser {
 public:
  Parser(const std::string& text, const std::string& account) : text_(text), account_(account) {}

  Parsed Whole() {
    const bool has_schema = text_.Take("{");
    Parsed term = has_schema ? Schema() : Any("", 0);
    if (has_schema) text_.Take(",");
    if (has_schema && !text_.AtEnd()) term = Join<true>(std::move(term), Any("", 0));
    return !term.ok() || text_.AtEnd() ? term : text_.Expected("the end");
  }

 private:
  Parsed Schema() {
    const std::string space = TakeWord().text;
    std::set<std::string> names;
    while (text_.Take(",")) names.insert(TakeWord().text);
    if (!text_.Take("}")) return text_.Expected("}");
    return OfSchema(space, std::move(names));
  }

  Parsed Any(const std::string& property, int depth) {
    Parsed term = All(property, depth);
    while (term.ok() && text_.Take("OR")) term = Join<false>(std::move(term), All(property, depth));
    return term;
  }

  Parsed All(const std::string& property, int depth) {
    Parsed term = One(property, depth);
    while (term.ok() && !text_.AtEnd() && text_.Peek() != ')' && !Scanner(text_).Take("OR")) {
      text_.Take("AND");
      term = Join<true>(std::move(term), One(property, depth));
    }
    return term;
  }

  Parsed One(const std::string& property, int depth) {
    if (depth > kMaxNesting) return text_.Expected("less nesting");
    if (text_.Take("NOT")) {
      Parsed term = One(property, depth + 1);
      return term.ok() ? SearchTerm(std::not_fn(*std::move(term))) : term;
    }
    if (text_.Take("(")) {
      Parsed term = Any(property, depth + 1);
      return !term.ok() || text_.Take(")") ? term : text_.Expected(")");
    }
    const Word word = TakeWord();
    if (word.text.empty()) return text_.Expected("a name");
    if (text_.Take("=")) return One(word.text, depth + 1);
    if (property != ":aws.AccountId") return Matching(property, word);
    const bool is_own = word.text == "LOCAL" || word.text == account_;
    return SearchTerm([is_own](const Properties&) { return is_own; });
  }

  Word TakeWord() {
    if (auto quoted = text_.TakeQuoted()) return {*std::move(quoted), true, tokens_of_};
    return {text_.TakeWord("/-+.:"), false, tokens_of_};
  }

  Scanner text_;
  const std::string& account_;
  const std::shared_ptr<TokensOfNames> tokens_of_ = std::make_shared<TokensOfNames>();
};

}  // namespace

SearchTerm OfSchema(std::string space, std::set<std::string> dimensions) {
  dimensions.insert({"Namespace", "MetricName"});
  return [space = std::move(space), names = std::move(dimensions)](const Properties& metric) {
    return metric.at("Namespace") == space &&
           std::ranges::equal(names, metric, {}, {}, &Properties::value_type::first);
  };
}

Parsed ParseSearchTerm(const std::string& text, const std::string& account) {
  return Parser(text, account).Whole();
}

}  // namespace openefs::control::cloudwatch
