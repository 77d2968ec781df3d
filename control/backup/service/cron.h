// AWS's dialect of cron: "cron(minute hour day-of-month month day-of-week year)".
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace openefs::control {

class CronSchedule {
 public:
  // `time_zone` is an IANA name. INVALID_ARGUMENT names the field that is wrong.
  static absl::StatusOr<CronSchedule> Parse(const std::string& expression,
                                            const std::string& time_zone);

  // The first run after a Unix time; 0: there is none. A time that daylight saving skips runs at
  // the transition, and one that it repeats runs once.
  uint64_t NextAfter(uint64_t time_ms) const;

 private:
  bool ParseDayOfMonth(absl::string_view text);
  bool ParseDayOfWeek(absl::string_view text);
  bool MatchesDayOfMonth(absl::CivilDay day) const;
  bool MatchesDayOfWeek(absl::CivilDay day) const;

  absl::TimeZone zone_;
  std::set<int> minutes_;
  std::set<int> hours_;
  std::set<int> days_;
  std::set<int> months_;
  std::set<int> weekdays_;  // 1 is Sunday
  std::set<int> years_;
  bool last_day_ = false;         // "L"
  bool nearest_workday_ = false;  // "15W"
  bool last_week_ = false;        // "FRIL"
  int week_ = 0;                  // "FRI#2"
};

}  // namespace openefs::control
