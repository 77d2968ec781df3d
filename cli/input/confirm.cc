#include "cli/input/confirm.h"

#include <iostream>

#include "absl/strings/ascii.h"

namespace openefs::cli {

absl::Status ConfirmByTyping(const std::string& word) {
  std::cout << "Type \"" << word << "\" to continue: " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  if (absl::StripAsciiWhitespace(answer) == word) return absl::OkStatus();
  return absl::CancelledError("not confirmed, so nothing was changed (scripts pass --yes)");
}

}  // namespace openefs::cli
