// Reads the words and signs of an expression from left to right.
#pragma once

#include <optional>
#include <string>
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace openefs::control::cloudwatch {

// Every level of nesting takes room on the stack.
inline constexpr int kMaxNesting = 32;

// Each call skips blanks, and takes nothing if something else comes next. The text outlives it.
class Scanner {
 public:
  explicit Scanner(absl::string_view text) : text_(text), rest_(text) {}

  // 0 at the end.
  char Peek();
  bool AtEnd() { return Peek() == 0 && rest_.empty(); }
  // Takes a sign, or a whole word.
  bool Take(absl::string_view token);
  // Takes letters, digits, '_' and the characters of `also`.
  std::string TakeWord(absl::string_view also = "");
  // Takes a text in single or double quotes, in which a backslash protects the quote.
  std::optional<std::string> TakeQuoted();
  std::optional<double> TakeNumber();

  // INVALID_ARGUMENT, with the place.
  absl::Status Expected(absl::string_view what) const;

 private:
  absl::string_view text_;
  absl::string_view rest_;
};

}  // namespace openefs::control::cloudwatch
