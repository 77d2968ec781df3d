#include "common/policy/document.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/stream_parser.hpp>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/policy/policy.h"

namespace openefs::policy {
namespace {

// Policy, list of statements, statement, Condition, operator, list of values; one more, so that
// most of what does not belong there is refused by its name.
constexpr size_t kMaxDepth = 7;

size_t Characters(std::string_view utf8) {
  return std::count_if(utf8.begin(), utf8.end(), [](char c) { return (c & 0xc0) != 0x80; });
}

// The first key that an object has twice, with its quotes; empty if none has. Boost's objects keep
// the last of them, so a second "Effect" would silently replace the first. `document` is valid
// JSON.
std::string_view RepeatedKey(std::string_view document) {
  std::vector<std::set<std::string>> open;
  for (size_t i = 0; i < document.size(); ++i) {
    if (document[i] == '{') open.emplace_back();
    if (document[i] == '}') open.pop_back();
    if (document[i] != '"') continue;
    size_t end = i + 1;
    while (document[end] != '"') end += document[end] == '\\' ? 2 : 1;
    const std::string_view text = document.substr(i, end + 1 - i);
    const size_t next = document.find_first_not_of(" \t\r\n", end + 1);
    const bool is_key = next != std::string_view::npos && document[next] == ':';
    if (is_key) {  // with escapes one key has many spellings
      const boost::json::value key = boost::json::parse({text.data(), text.size()});
      if (!open.back().insert(std::string(key.get_string())).second) return text;
    }
    i = end;
  }
  return {};
}

constexpr char kJsonBlanks[] = " \t\r\n";

std::string PositionOf(std::string_view document, size_t offset) {
  const std::string_view before = document.substr(0, offset);
  return absl::StrCat("line ", std::count(before.begin(), before.end(), '\n') + 1, ", column ",
                      Characters(before.substr(before.rfind('\n') + 1)) + 1, ": ");
}

// Boost calls most mistakes a "syntax error".
std::string DescribeSyntaxError(std::string_view document, size_t offset,
                                const boost::json::error_code& error) {
  const std::string at = PositionOf(document, offset);
  if (error == boost::json::error::incomplete || offset >= document.size())
    return at + "the text ends too early";
  if (error != boost::json::error::syntax) return at + error.message();
  const char found = document[offset];
  const size_t previous = document.substr(0, offset).find_last_not_of(kJsonBlanks);
  if ((found == ']' || found == '}') && previous != document.npos && document[previous] == ',') {
    return PositionOf(document, previous) + "trailing comma";
  }
  if (found == '/' || found == '#') return at + "comments are not allowed";
  if (found == '"' || found == '{' || found == '[') return at + "a comma, colon or key is missing";
  if (found == '\n' || found == '\r') return at + "a string is not closed";
  if (found == '\'') return at + "strings need double quotes";
  if (absl::ascii_isgraph(found)) return at + "unexpected '" + found + "'";
  return at + "a control character, a typographic quote or blank, or invalid UTF-8";
}

}  // namespace

absl::StatusOr<boost::json::value> ParseDocument(std::string_view document) {
  const auto refuse = [](const std::string& what) { return absl::InvalidArgumentError(what); };
  constexpr std::string_view kBom = "\xef\xbb\xbf";
  if (document.starts_with(kBom)) document.remove_prefix(kBom.size());
  if (document.find_first_not_of(kJsonBlanks) == document.npos) {
    return refuse(PositionOf(document, 0) + "the policy is empty");
  }
  if (Characters(document) > kMaxPolicyCharacters) {
    return refuse("a policy has at most " + std::to_string(kMaxPolicyCharacters) + " characters");
  }
  boost::json::parse_options options;
  options.max_depth = kMaxDepth;
  boost::json::error_code error;
  boost::json::stream_parser parser({}, options);
  const size_t parsed = parser.write(document.data(), document.size(), error);
  if (!error) parser.finish(error);
  if (error) {
    return refuse("the policy is not valid JSON: " + DescribeSyntaxError(document, parsed, error));
  }
  const std::string_view key = RepeatedKey(document);
  if (key.empty()) return parser.release();
  return refuse(PositionOf(document, key.data() - document.data()) + "key " + std::string(key) +
                " is repeated");
}

}  // namespace openefs::policy
