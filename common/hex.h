// Hexadecimal text to bytes, with any version of Abseil.
#pragma once

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"

namespace openefs {

// Characters that are no hex digits give arbitrary bytes. Newer versions of Abseil deprecate this
// overload, and older ones have no other.
inline std::string HexToBytes(absl::string_view digits) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  return absl::HexStringToBytes(digits);
#pragma GCC diagnostic pop
}

}  // namespace openefs
