// Durations on the command line: 30m, 12h, 7d, 2w, 6mo, 1y, also spelled out as in 6months.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace openefs::cli {

inline constexpr int64_t kMinutesInDay = 1'440;

// An interval. A month has 30 days and a year 365.
absl::StatusOr<int64_t> ParseMinutes(const std::string& text);
// How long something is kept from `now`. Months and years are the calendar's.
absl::StatusOr<int64_t> ParseRetentionMinutes(const std::string& text,
                                              absl::Time now = absl::Now());
// The units of ParseMinutes, and seconds, for CLI::AsNumberWithUnit.
std::map<std::string, int64_t> SecondsByUnit();
// A CLI11 transform for options that count days: "6mo" becomes "180", and other text stays.
std::string DurationToDays(const std::string& text);

// In the largest unit up to weeks that divides it: "36h".
std::string FormatMinutes(int64_t minutes);
// The same in words, after any whole years: "36 hours", "7 years", "1 year and 5 weeks".
std::string SpellMinutes(int64_t minutes);

}  // namespace openefs::cli
