#include "common/config/replace_keys.h"

#include <yaml-cpp/yaml.h>

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/config/parse_value.h"

namespace openefs {
namespace {

// With every key at the start of a line. A file in another style, such as JSON, is written anew.
std::string InBlockStyle(const std::string& text) {
  YAML::Node root = YAML::Load(text);
  if (root.Style() != YAML::EmitterStyle::Flow && root.begin()->first.Mark().column == 0)
    return text;
  root.SetStyle(YAML::EmitterStyle::Block);
  return YAML::Dump(root);
}

bool IsCommentOrBlank(absl::string_view line) {
  line = absl::StripAsciiWhitespace(line);
  return line.empty() || absl::StartsWith(line, "#");
}

std::string ReplaceInBlockStyle(const std::string& text, std::map<std::string, std::string> lines) {
  std::map<int, std::string> keys;  // by line
  for (const auto& field : YAML::Load(text)) {
    keys[field.first.Mark().line] = PresentKeyName(field.first.Scalar());
  }
  std::vector<std::string> old_lines = absl::StrSplit(text, '\n');
  if (old_lines.back().empty()) old_lines.pop_back();
  std::string result;
  bool is_replaced = false;
  int number = 0;
  for (const std::string& line : old_lines) {
    if (const auto key = keys.find(number++); key != keys.end()) {
      const auto replacement = lines.extract(key->second);
      if (std::next(key) == keys.end()) {
        for (const auto& [name, added] : lines) result += added;
      }
      is_replaced = !replacement.empty();
      if (is_replaced) result += replacement.mapped();
    }
    if (!is_replaced || IsCommentOrBlank(line)) absl::StrAppend(&result, line, "\n");
  }
  return result;
}

}  // namespace

absl::StatusOr<std::string> ReplaceConfigKeys(const std::string& text,
                                              std::map<std::string, std::string> lines) {
  try {
    const YAML::Node root = YAML::Load(text);
    if (!root.IsMap() || root.size() == 0) return absl::InvalidArgumentError("not a map of keys");
    std::string result = ReplaceInBlockStyle(InBlockStyle(text), std::move(lines));
    (void)YAML::Load(result);  // a replaced value may have had an anchor
    return result;
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError("cannot be edited: " + error.msg);
  }
}

}  // namespace openefs
