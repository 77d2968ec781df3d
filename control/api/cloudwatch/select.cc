#include "control/api/cloudwatch/select.h"

#include <algorithm>
#include <utility>
#include "absl/strings/match.h"
#include "control/api/cloudwatch/scanner.h"

namespace openefs::control::cloudwatch {
namespace {

constexpr std::pair<const char*, const char*> kStatisticOfFunction[] = {{"AVG", "Average"},
                                                                        {"COUNT", "SampleCount"},
                                                                        {"MAX", "Maximum"},
                                                                        {"MIN", "Minimum"},
                                                                        {"SUM", "Sum"}};

// Keywords may be written in any case.
bool TakeKeyword(Scanner& text, absl::string_view keyword) {
  return absl::EqualsIgnoreCase(Scanner(text).TakeWord(), keyword) && !text.TakeWord().empty();
}

// Goes on after a fault, and tells the first one.
class Parser {
 public:
  Parser(const std::string& text, const std::string& account) : text_(text), account_(account) {}

  absl::StatusOr<Select> Whole() {
    Need("SELECT");
    select_.statistic = Function();
    Require("MetricName", Name(), true);
    Need(")");
    From();
    for (bool more = Take("WHERE"); more; more = Take("AND")) Condition();
    if (Take("GROUP")) GroupBy();
    if (Take("ORDER")) OrderBy();
    if (Take("LIMIT")) Limit();
    Expect(text_.AtEnd(), "the end");
    if (!fault_.ok()) return fault_;
    select_.matches = [terms = terms_](const Properties& metric) {
      return std::ranges::all_of(terms, [&](const SearchTerm& term) { return term(metric); });
    };
    return select_;
  }

 private:
  std::string Function() {
    for (const auto& [function, statistic] : kStatisticOfFunction) {
      if (Take(function) && Take("(")) return statistic;
    }
    Expect(false, "AVG, COUNT, MAX, MIN or SUM");
    return "";
  }

  void From() {
    Need("FROM");
    if (!Take("SCHEMA")) return Require("Namespace", Name(), true);
    Need("(");
    const std::string space = Name();
    std::set<std::string> dimensions;
    while (Take(",")) dimensions.insert(Name());
    Need(")");
    terms_.push_back(OfSchema(space, dimensions));
  }

  void Condition() {
    const std::string name = Name();
    const bool equals = !Take("!=");
    if (equals) Need("=");
    const bool is_own = Take("CURRENT_ACCOUNT_ID") && Take("(") && Take(")");
    Require(name, is_own ? account_ : Name(), equals);
  }

  void GroupBy() {
    Need("BY");
    do select_.group_by.push_back(Name());
    while (Take(","));
  }

  void OrderBy() {
    Need("BY");
    select_.order_by = Function();
    Need(")");
    select_.descending = !Take("ASC") && Take("DESC");
  }

  void Limit() {
    const double limit = text_.TakeNumber().value_or(0);
    Expect(limit >= 1 && limit <= kMaxSeries, "a limit from 1 to 500");
    if (fault_.ok()) select_.limit = static_cast<size_t>(limit);
  }

  void Require(const std::string& name, const std::string& value, bool equals) {
    const std::string otherwise = name == "AWS.AccountId" ? account_ : "";
    terms_.push_back([=](const Properties& metric) {
      return ((metric.contains(name) ? metric.at(name) : otherwise) == value) == equals;
    });
  }

  std::string Name() {
    if (auto quoted = text_.TakeQuoted()) return *std::move(quoted);
    std::string word = text_.TakeWord(".");
    Expect(!word.empty() && !word.starts_with("tag."), "a name that is not a tag's");
    return word;
  }

  bool Take(const char* token) { return TakeKeyword(text_, token) || text_.Take(token); }
  void Need(const char* token) { Expect(Take(token), token); }
  void Expect(bool is_there, const char* what) {
    if (!is_there && fault_.ok()) fault_ = text_.Expected(what);
  }

  Scanner text_;
  const std::string& account_;
  Select select_;
  std::vector<SearchTerm> terms_;
  absl::Status fault_;
};

}  // namespace

bool IsSelect(const std::string& expression) {
  Scanner text(expression);
  // "select" may also be the id of a query.
  return TakeKeyword(text, "SELECT") && !text.TakeWord().empty();
}

absl::StatusOr<Select> ParseSelect(const std::string& text, const std::string& account) {
  return Parser(text, account).Whole();
}

}  // namespace openefs::control::cloudwatch
