// Sizes for people.
#pragma once

#include <cstdint>
#include <iterator>
#include <string>

#include "absl/strings/str_format.h"

namespace openefs {

// "1.5 GiB"
inline std::string ByteSizeText(uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  auto value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1'024 && unit + 1 < std::size(kUnits); ++unit) value /= 1'024;
  return absl::StrFormat("%.*f %s", unit == 0 ? 0 : 1, value, kUnits[unit]);
}

}  // namespace openefs
