// Passphrases, from the terminal or from a file.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs::cli {

// The first line of `file`; without one (empty) whoever sits at the terminal is asked, and twice if
// it is a `fresh` one, which must have 12 characters. Errors are one line.
absl::StatusOr<std::string> ReadPassphrase(const std::string& file, bool fresh);

}  // namespace openefs::cli
