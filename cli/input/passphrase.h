// Passphrases, from the terminal or from a file.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs::cli {

struct Passphrase {
  std::string text;  // as one would type it
  // With a file's byte order mark and carriage return: version 0.1.0 encrypted with these.
  std::string bytes;
};

// Asks at the terminal, without showing the answer.
absl::StatusOr<std::string> AskSecret(const char* question);

// The first line of `file`; without one (empty) whoever sits at the terminal is asked, and twice if
// it is a `fresh` one, which must have 12 characters. Errors are one line.
absl::StatusOr<Passphrase> ReadPassphrase(const std::string& file, bool fresh);

}  // namespace openefs::cli
