// The check for options whose value the cluster stores as text. Paths may have any bytes.
#pragma once

#include <string>

#include "common/text.h"

namespace openefs::cli {

// For CLI::Option::check. Returns the error, or an empty string.
inline std::string CheckUtf8Option(const std::string& value) {
  return IsValidUtf8(value) ? "" : EscapeUnprintable(value) + " is not valid UTF-8";
}

}  // namespace openefs::cli
