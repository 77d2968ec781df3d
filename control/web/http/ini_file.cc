#include "control/web/http/ini_file.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/text_file.h"

namespace openefs::control {
namespace {

constexpr char kInheritedSection[] = "DEFAULT";

class IniParser {
 public:
  absl::Status AddLine(absl::string_view raw) {
    const absl::string_view line = absl::StripAsciiWhitespace(raw);
    if (line.empty() || line.front() == '#' || line.front() == ';') return absl::OkStatus();
    const size_t indent = raw.find(line.front());
    if (value_ != nullptr && indent > indent_) {
      absl::StrAppend(value_, "\n", line);
      return absl::OkStatus();
    }
    indent_ = indent;
    const size_t close = line.find(']');
    const bool is_header = line.front() == '[' && close != absl::string_view::npos && close > 1;
    return is_header ? AddSection(std::string(line.substr(1, close - 1))) : AddSetting(line);
  }

  IniFile Finish() {
    const IniSection inherited = file_[kInheritedSection];
    for (auto& [name, section] : file_) section.insert(inherited.begin(), inherited.end());
    return std::move(file_);
  }

 private:
  absl::Status AddSection(const std::string& name) {
    if (file_.contains(name) && name != kInheritedSection) {
      return absl::InvalidArgumentError("duplicate section");
    }
    section_ = &file_[name];
    value_ = nullptr;
    return absl::OkStatus();
  }

  absl::Status AddSetting(absl::string_view line) {
    if (section_ == nullptr) {
      return absl::InvalidArgumentError("expected a section header such as [default]");
    }
    const size_t delimiter = line.find_first_of("=:");
    if (delimiter == 0 || delimiter == absl::string_view::npos) {
      return absl::InvalidArgumentError("expected KEY = VALUE");
    }
    const auto [setting, is_new] = section_->emplace(
        absl::AsciiStrToLower(absl::StripAsciiWhitespace(line.substr(0, delimiter))),
        std::string(absl::StripAsciiWhitespace(line.substr(delimiter + 1))));
    value_ = &setting->second;
    return is_new ? absl::OkStatus() : absl::InvalidArgumentError("duplicate key");
  }

  IniFile file_;
  IniSection* section_ = nullptr;
  std::string* value_ = nullptr;  // of the last key in `section_`
  size_t indent_ = 0;             // of that key
};

}  // namespace

absl::StatusOr<IniFile> ReadIniFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadTextFile(path);
  if (!text.ok()) return text.status();
  IniParser parser;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    ++number;
    if (const absl::Status added = parser.AddLine(line); !added.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(path, ":", number, ": ", added.message()));
    }
  }
  return parser.Finish();
}

}  // namespace openefs::control
