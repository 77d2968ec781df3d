#include "cli/input/minutes.h"

#include <utility>

#include "absl/strings/numbers.h"

namespace openefs::cli {
namespace {

constexpr std::pair<char, int64_t> kMinutesOfUnit[] = {
    {'w', 10'080}, {'d', 1'440}, {'h', 60}, {'m', 1}};

}  // namespace

absl::StatusOr<int64_t> ParseMinutes(const std::string& text) {
  for (const auto& [unit, minutes] : kMinutesOfUnit) {
    uint32_t count = 0;
    if (text.ends_with(unit) && absl::SimpleAtoi(text.substr(0, text.size() - 1), &count) &&
        count > 0)
      return count * minutes;
  }
  return absl::InvalidArgumentError("'" + text + "' is not a duration such as 30m, 12h, 7d or 2w");
}

std::string FormatMinutes(int64_t minutes) {
  const auto* unit = kMinutesOfUnit;
  while (minutes % unit->second != 0) ++unit;
  return std::to_string(minutes / unit->second) + unit->first;
}

}  // namespace openefs::cli
