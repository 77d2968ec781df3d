// Text files that people write, in the encodings that their editors and shells produce.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs {

// Returns UTF-8 without a byte order mark, with lines that end in LF or CRLF. UTF-16 and UTF-32 are
// recognized by their mark or by an ASCII character at the start. INVALID_ARGUMENT: such a text is
// damaged.
absl::StatusOr<std::string> DecodeText(const std::string& bytes);

// ReadSmallFile, then DecodeText.
absl::StatusOr<std::string> ReadTextFile(const std::string& path);

}  // namespace openefs
