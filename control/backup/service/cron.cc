#include "control/backup/service/cron.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"

namespace openefs::control {
namespace {

struct CronField {
  int min = 0;
  int max = 0;
  absl::string_view names = "";  // of the values from `min` on
};
constexpr CronField kCronMinute = {0, 59};
constexpr CronField kCronHour = {0, 23};
constexpr CronField kCronDay = {1, 31};
constexpr CronField kCronMonth = {1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"};
constexpr CronField kCronWeekday = {1, 7, "SUN MON TUE WED THU FRI SAT"};
constexpr CronField kCronWeek = {1, 5};
constexpr CronField kCronYear = {1970, 2199};

bool ParseCronValue(absl::string_view text, const CronField& field, int& value) {
  value = field.min;
  for (const absl::string_view name : absl::StrSplit(field.names, ' ', absl::SkipEmpty())) {
    if (name == text) return true;
    ++value;
  }
  return absl::SimpleAtoi(text, &value) && value >= field.min && value <= field.max;
}

// "*", "5" or "5-9", each with an optional "/step". A range may wrap around, as in "FRI-MON".
bool ParseCronRange(absl::string_view text, const CronField& field, std::set<int>& values) {
  const int size = field.max - field.min + 1;
  const size_t slash = text.find('/');
  const bool has_step = slash != absl::string_view::npos;
  int step = 1;
  if (has_step && !ParseCronValue(text.substr(slash + 1), {1, size}, step)) return false;
  int first = field.min;
  int last = field.max;
  if (const absl::string_view range = text.substr(0, slash); range != "*") {
    const std::vector<absl::string_view> ends = absl::StrSplit(range, absl::MaxSplits('-', 1));
    if (!ParseCronValue(ends.front(), field, first) || !ParseCronValue(ends.back(), field, last))
      return false;
    if (has_step && ends.size() == 1) last = field.max;
  }
  for (int offset = 0; offset <= (last - first + size) % size; offset += step) {
    values.insert(field.min + (first - field.min + offset) % size);
  }
  return true;
}

bool ParseCronList(absl::string_view text, const CronField& field, std::set<int>& values) {
  const std::vector<absl::string_view> ranges = absl::StrSplit(text, ',');
  return std::ranges::all_of(
      ranges, [&](absl::string_view range) { return ParseCronRange(range, field, values); });
}

// Abseil opens any path that it is given, and caches even the names that it cannot load.
bool LoadIanaZone(const std::string& name, absl::TimeZone& zone) {
  if (name == "Etc/UTC" || name == "UTC") return true;
  std::error_code error;
  return !name.empty() && absl::ascii_isupper(name.front()) && !absl::StrContains(name, '.') &&
         !absl::StrContains(name, "//") &&
         std::filesystem::is_regular_file("/usr/share/zoneinfo/" + name, error) &&
         absl::LoadTimeZone(name, &zone);
}

absl::CivilDay LastDayOfMonth(absl::CivilDay day) {
  return absl::CivilDay(absl::CivilMonth(day) + 1) - 1;
}

// Never in another month.
absl::CivilDay NearestWorkday(absl::CivilDay day) {
  const absl::Weekday weekday = absl::GetWeekday(day);
  if (weekday == absl::Weekday::saturday) return day.day() == 1 ? day + 2 : day - 1;
  if (weekday == absl::Weekday::sunday) return day == LastDayOfMonth(day) ? day - 2 : day + 1;
  return day;
}

}  // namespace

absl::StatusOr<CronSchedule> CronSchedule::Parse(const std::string& expression,
                                                 const std::string& time_zone) {
  const auto invalid = [&](const char* what) {
    return absl::InvalidArgumentError(absl::StrCat("The schedule '", expression, "' ", what, "."));
  };
  const std::string upper = absl::AsciiStrToUpper(expression);
  absl::string_view text = upper;
  const bool is_cron = absl::ConsumePrefix(&text, "CRON(") && absl::ConsumeSuffix(&text, ")");
  std::vector<absl::string_view> fields = absl::StrSplit(text, ' ', absl::SkipEmpty());
  if (!is_cron || fields.size() != 6)
    return invalid("must be cron(minute hour day-of-month month day-of-week year)");
  if (fields[2] == "?") fields[2] = "*";
  if (fields[4] == "?") fields[4] = "*";
  if (fields[2] != "*" && fields[4] != "*")
    return invalid("must have ? as its day of the month or day of the week");
  CronSchedule cron;
  if (!ParseCronList(fields[0], kCronMinute, cron.minutes_))
    return invalid("has an invalid minute");
  if (!ParseCronList(fields[1], kCronHour, cron.hours_)) return invalid("has an invalid hour");
  if (!cron.ParseDayOfMonth(fields[2])) return invalid("has an invalid day of the month");
  if (!ParseCronList(fields[3], kCronMonth, cron.months_)) return invalid("has an invalid month");
  if (!cron.ParseDayOfWeek(fields[4])) return invalid("has an invalid day of the week");
  if (!ParseCronList(fields[5], kCronYear, cron.years_)) return invalid("has an invalid year");
  if (!LoadIanaZone(time_zone, cron.zone_)) {
    return absl::InvalidArgumentError(
        absl::StrCat("The time zone '", time_zone, "' is not in this host's tzdata."));
  }
  return cron;
}

bool CronSchedule::ParseDayOfMonth(absl::string_view text) {
  nearest_workday_ = absl::ConsumeSuffix(&text, "W");
  last_day_ = text == "L";
  return last_day_ ||
         (ParseCronList(text, kCronDay, days_) && (!nearest_workday_ || days_.size() == 1));
}

bool CronSchedule::ParseDayOfWeek(absl::string_view text) {
  if (text == "L") text = "SAT";
  if (const size_t hash = text.find('#'); hash != absl::string_view::npos) {
    if (!ParseCronValue(text.substr(hash + 1), kCronWeek, week_)) return false;
    text = text.substr(0, hash);
  } else {
    last_week_ = absl::ConsumeSuffix(&text, "L");
  }
  return ParseCronList(text, kCronWeekday, weekdays_) &&
         (weekdays_.size() == 1 || (week_ == 0 && !last_week_));
}

bool CronSchedule::MatchesDayOfMonth(absl::CivilDay day) const {
  if (!last_day_ && !nearest_workday_) return days_.contains(day.day());
  const absl::CivilDay named =
      last_day_ ? LastDayOfMonth(day) : absl::CivilDay(day.year(), day.month(), *days_.begin());
  return day == (nearest_workday_ ? NearestWorkday(named) : named);
}

bool CronSchedule::MatchesDayOfWeek(absl::CivilDay day) const {
  const auto since_saturday =
      static_cast<int>(day - absl::PrevWeekday(day, absl::Weekday::saturday));
  if (!weekdays_.contains(since_saturday)) return false;
  if (last_week_) return (day + 7).month() != day.month();
  return week_ == 0 || (day.day() + 6) / 7 == week_;
}

uint64_t CronSchedule::NextAfter(uint64_t time_ms) const {
  const absl::Time after = absl::FromUnixMillis(static_cast<int64_t>(time_ms));
  for (auto day = absl::ToCivilDay(after, zone_); day.year() <= *years_.rbegin(); ++day) {
    if (!years_.contains(static_cast<int>(day.year())) || !months_.contains(day.month()) ||
        !MatchesDayOfMonth(day) || !MatchesDayOfWeek(day)) {
      continue;
    }
    for (const int hour : hours_) {
      for (const int minute : minutes_) {
        const absl::Time run = absl::FromCivil(
            absl::CivilSecond(day.year(), day.month(), day.day(), hour, minute), zone_);
        if (run > after) return static_cast<uint64_t>(absl::ToUnixMillis(run));
      }
    }
  }
  return 0;
}

}  // namespace openefs::control
