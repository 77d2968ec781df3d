#include "cli/output/minutes.h"

#include <algorithm>
#include <array>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct DurationUnit {
  std::array<std::string, 3> Spellings() const { return {symbol, word, absl::StrCat(word, "s")}; }

  const char* symbol;
  const char* word;
  int64_t minutes;
  int64_t calendar_months = 0;
};

constexpr DurationUnit kDurationUnits[] = {{"y", "year", 365 * kMinutesInDay, 12},
                                           {"mo", "month", 30 * kMinutesInDay, 1},
                                           {"w", "week", 7 * kMinutesInDay},
                                           {"d", "day", kMinutesInDay},
                                           {"h", "hour", 60},
                                           {"m", "minute", 1}};

struct CountOfUnit {
  int64_t count;
  DurationUnit unit;
};

absl::StatusOr<CountOfUnit> SplitDuration(const std::string& text) {
  for (const DurationUnit& unit : kDurationUnits) {
    for (const std::string& suffix : unit.Spellings()) {
      uint32_t count = 0;
      if (text.ends_with(suffix) &&
          absl::SimpleAtoi(text.substr(0, text.size() - suffix.size()), &count) && count > 0)
        return CountOfUnit{count, unit};
    }
  }
  return absl::InvalidArgumentError(
      "'" + text + "' is not a duration such as 30m (minutes), 12h, 7d, 2w, 6mo or 1y");
}

CountOfUnit InLargestUnit(int64_t minutes) {
  const DurationUnit& unit = *std::ranges::find_if(kDurationUnits, [&](const DurationUnit& each) {
    return each.calendar_months == 0 && minutes % each.minutes == 0;
  });
  return {minutes / unit.minutes, unit};
}

std::string SpellCount(const CountOfUnit& duration) {
  return absl::StrCat(duration.count, " ", duration.unit.word, duration.count == 1 ? "" : "s");
}

}  // namespace

absl::StatusOr<int64_t> ParseMinutes(const std::string& text) {
  OPENEFS_ASSIGN_OR_RETURN(const CountOfUnit duration, SplitDuration(text));
  return duration.count * duration.unit.minutes;
}

absl::StatusOr<int64_t> ParseRetentionMinutes(const std::string& text, absl::Time now) {
  OPENEFS_ASSIGN_OR_RETURN(const CountOfUnit duration, SplitDuration(text));
  const int64_t months = duration.count * duration.unit.calendar_months;
  if (months == 0) return duration.count * duration.unit.minutes;
  const absl::CivilDay today = absl::ToCivilDay(now, absl::UTCTimeZone());
  // A day that the last month lacks carries over into the next, so nothing is deleted early.
  const absl::CivilDay end(today.year(), today.month() + months, today.day());
  return (end - today) * kMinutesInDay;
}

std::map<std::string, int64_t> SecondsByUnit() {
  std::map<std::string, int64_t> seconds = {{"s", 1}};
  for (const DurationUnit& unit : kDurationUnits) {
    for (const std::string& spelling : unit.Spellings()) seconds[spelling] = unit.minutes * 60;
  }
  return seconds;
}

std::string DurationToDays(const std::string& text) {
  const auto minutes = ParseMinutes(text);
  return minutes.ok() && *minutes % kMinutesInDay == 0 ? absl::StrCat(*minutes / kMinutesInDay)
                                                       : text;
}

std::string FormatMinutes(int64_t minutes) {
  const auto [count, unit] = InLargestUnit(minutes);
  return absl::StrCat(count, unit.symbol);
}

std::string SpellMinutes(int64_t minutes) {
  const DurationUnit& year = kDurationUnits[0];
  const int64_t years = minutes / year.minutes;
  const int64_t rest = minutes % year.minutes;
  if (years == 0) return SpellCount(InLargestUnit(minutes));
  const bool has_only_leap_days =
      rest % kMinutesInDay == 0 && rest / kMinutesInDay <= (years + 3) / 4;
  return SpellCount({years, year}) +
         (has_only_leap_days ? "" : " and " + SpellCount(InLargestUnit(rest)));
}

}  // namespace openefs::cli
