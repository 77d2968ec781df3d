// An extension: the automatic plan as a time of day and retentions.
#include <optional>
#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/automatic_schedule.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {
namespace {

constexpr std::pair<const char*, std::optional<int64_t> AutomaticSchedule::*> kKeptMembers[] = {
    {"KeepDaily", &AutomaticSchedule::days},
    {"KeepWeekly", &AutomaticSchedule::weeks},
    {"KeepMonthly", &AutomaticSchedule::months}};

// Until a file system has automatic backups, the plan is the one that it would get.
pb::BackupPlan AutomaticPlanOf(const Call& call) {
  return call.records.Find<pb::BackupPlan>(KeyOf(call, backup_keys::kPlans, kAutomaticBackupPlan))
      .value_or(NewAutomaticBackupPlan(call.caller.account, NowMs(call)));
}

ApiReply ScheduleReply(const pb::BackupPlan& plan) {
  const AutomaticSchedule schedule = ScheduleOfPlan(plan);
  boost::json::object body;
  if (schedule.time.has_value()) body["TimeOfDay"] = *schedule.time;
  if (schedule.time_zone.has_value()) body["TimeZone"] = *schedule.time_zone;
  for (const auto& [member, kept] : kKeptMembers) {
    if (const std::optional<int64_t>& count = schedule.*kept) body[member] = *count;
  }
  boost::json::array& rules = body["Rules"].emplace_array();
  for (const pb::BackupRule& rule : plan.rules()) {
    boost::json::object item = {{"RuleName", rule.name()}};
    if (rule.next_run_ms() != 0) item["NextExecutionDate"] = Seconds(rule.next_run_ms());
    if (const int64_t days = rule.options().lifecycle().delete_after_days(); days > 0)
      item["DeleteAfterDays"] = days;
    rules.push_back(std::move(item));
  }
  return Reply(200, std::move(body));
}

}  // namespace

ApiResult GetBackupSchedule(const Call& call) { return ScheduleReply(AutomaticPlanOf(call)); }

ApiResult PutBackupSchedule(const Call& call) {
  AutomaticSchedule change;
  if (call.input.Has("TimeOfDay")) change.time = call.input.Text("TimeOfDay");
  if (call.input.Has("TimeZone")) change.time_zone = call.input.Text("TimeZone");
  for (const auto& [member, kept] : kKeptMembers) {
    if (call.input.Has(member)) change.*kept = call.input.Number(member);
  }
  pb::BackupPlan plan = AutomaticPlanOf(call);
  if (const absl::Status changed = ChangeSchedule(change, NowMs(call), plan); !changed.ok())
    return InvalidParameter(std::string(changed.message()));
  plan.set_version(call.fresh_id);
  StoreBackupVault(call.records, FindOrMakeBackupVault(call.records, call.caller.account,
                                                       kAutomaticBackupVault, NowMs(call)));
  StorePlan(call, plan);
  return ScheduleReply(plan);
}

}  // namespace openefs::control::backup
