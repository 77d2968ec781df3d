// Ids of what is created through the API.
#pragma once

#include <string>

#include "absl/strings/escaping.h"
#include "common/random.h"

namespace openefs::control {

// As long as those that AWS draws: behind a kind such as "fsap-" efs-utils accepts no others.
inline constexpr size_t kIdDigits = 17;

// Lower-case hex digits.
inline std::string FreshId(RandomSource& random) {
  return absl::BytesToHexString(random.Bytes((kIdDigits + 1) / 2)).substr(0, kIdDigits);
}

}  // namespace openefs::control
