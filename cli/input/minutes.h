// Durations on the command line, in whole minutes: 30m, 12h, 7d, 2w.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::cli {

absl::StatusOr<int64_t> ParseMinutes(const std::string& text);
// In the largest unit that divides it.
std::string FormatMinutes(int64_t minutes);

}  // namespace openefs::cli
