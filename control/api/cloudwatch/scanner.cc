#include "control/api/cloudwatch/scanner.h"

#include <algorithm>
#include <cmath>
#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace openefs::control::cloudwatch {

char Scanner::Peek() {
  rest_ = absl::StripLeadingAsciiWhitespace(rest_);
  return rest_.empty() ? '\0' : rest_.front();
}

bool Scanner::Take(absl::string_view token) {
  if (absl::ascii_isalpha(Peek()) && Scanner(rest_).TakeWord() != token) return false;
  return absl::ConsumePrefix(&rest_, token);
}

std::string Scanner::TakeWord(absl::string_view also) {
  Peek();
  const auto is_part = [also](char c) {
    return absl::ascii_isalnum(c) || c == '_' || also.find(c) != also.npos;
  };
  std::string word(rest_.begin(), std::find_if_not(rest_.begin(), rest_.end(), is_part));
  rest_.remove_prefix(word.size());
  return word;
}

std::optional<std::string> Scanner::TakeQuoted() {
  const char quote = Peek();
  if (quote != '"' && quote != '\'') return std::nullopt;
  std::string text;
  for (size_t i = 1; i < rest_.size(); ++i) {
    if (rest_[i] == quote) {
      rest_.remove_prefix(i + 1);
      return text;
    }
    if (rest_[i] == '\\' && i + 1 < rest_.size() && rest_[i + 1] == quote) ++i;
    text += rest_[i];
  }
  return std::nullopt;
}

std::optional<double> Scanner::TakeNumber() {
  if (!absl::ascii_isdigit(Peek()) && Peek() != '.') return std::nullopt;
  double number = 0;
  const auto read = absl::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
  if (read.ec != std::errc() || !std::isfinite(number)) return std::nullopt;
  rest_.remove_prefix(read.ptr - rest_.data());
  return number;
}

absl::Status Scanner::Expected(absl::string_view what) const {
  return absl::InvalidArgumentError(absl::StrCat("Error in expression '", text_, "': expected ",
                                                 what, " at character ",
                                                 text_.size() - rest_.size() + 1, "."));
}

}  // namespace openefs::control::cloudwatch
