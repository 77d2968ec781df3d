// The automatic plan as a time of day and three retentions. Its rules daily, weekly and monthly all
// run at that time, and a backup that is due for several is taken once, for the longest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "proto/backup.pb.h"

namespace openefs::control {

// A part is unset if the plan was edited in a way that it cannot express. In a change, an unset
// part stays as it is.
struct AutomaticSchedule {
  std::optional<std::string> time;  // "05:00"
  std::optional<std::string> time_zone;
  std::optional<int64_t> days;    // for which each day's backup is kept
  std::optional<int64_t> weeks;   // Sunday's; 0: no longer than the others
  std::optional<int64_t> months;  // that of the month's first day; a month has 31 days
};

AutomaticSchedule ScheduleOfPlan(const pb::BackupPlan& plan);

// Other rules stay. INVALID_ARGUMENT: a sentence for users.
absl::Status ChangeSchedule(const AutomaticSchedule& change, uint64_t now_ms, pb::BackupPlan& plan);

// Whether another rule of the automatic plan takes the same backup, and keeps it longer.
bool IsCoveredByOtherRule(const pb::BackupPlan& plan, const pb::BackupRule& rule);

}  // namespace openefs::control
