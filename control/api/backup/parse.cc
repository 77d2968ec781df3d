#include "control/api/backup/parse.h"

#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/api/backup/tags.h"
#include "control/backup/service/plans.h"
#include "control/web/http/request_id.h"

namespace openefs::control::backup {
namespace {

std::optional<ApiError> CheckRuleFeatures(const efs::Input& rule) {
  for (const char* member : {"CopyActions", "IndexActions", "ScanActions"}) {
    if (!rule.Parts(member).empty())
      return InvalidParameter(absl::StrCat(member, " are not supported."));
  }
  if (rule.Flag("EnableContinuousBackup"))
    return InvalidParameter("EnableContinuousBackup is not supported.");
  if (!rule.Text("TargetLogicallyAirGappedBackupVaultArn").empty())
    return InvalidParameter("Logically air-gapped vaults are not supported.");
  return std::nullopt;
}

std::optional<ApiError> ReadRule(const Call& call, const efs::Input& input,
                                 const pb::BackupPlan& before, pb::BackupRule& rule) {
  if (auto error = CheckRuleFeatures(input)) return error;
  rule.set_name(input.Text("RuleName"));
  rule.set_id(NewRequestId(call.services.random));
  rule.set_schedule(input.Text("ScheduleExpression"));
  const std::string zone = input.Text("ScheduleExpressionTimezone");
  rule.set_time_zone(zone.empty() ? kDefaultBackupTimeZone : zone);
  const absl::Status scheduled = ScheduleBackupRule(NowMs(call), rule);
  if (!scheduled.ok()) return InvalidParameter(std::string(scheduled.message()));
  // An update must not skip a run that is due.
  for (const pb::BackupRule& old : before.rules()) {
    if (old.name() != rule.name() || old.schedule() != rule.schedule() ||
        old.time_zone() != rule.time_zone())
      continue;
    rule.set_id(old.id());
    rule.set_next_run_ms(old.next_run_ms());
  }
  *rule.mutable_options() = DefaultBackupOptions(input.Text("TargetBackupVaultName"));
  return ReadOptions(call, input, "CompletionWindowMinutes", *rule.mutable_options());
}

pb::BackupSelection::Condition ReadCondition(const efs::Input& input,
                                             const ConditionOperator& how) {
  pb::BackupSelection::Condition condition;
  condition.set_key(input.Text("ConditionKey"));
  condition.set_value(input.Text("ConditionValue"));
  condition.set_like(how.like);
  condition.set_negated(how.negated);
  return condition;
}

}  // namespace

std::optional<ApiError> ReadLifecycle(const efs::Input& input, pb::BackupLifecycle& lifecycle) {
  if (input.Has("DeleteAfterDays")) {
    if (input.Number("DeleteAfterDays") == 0)
      return InvalidParameter("DeleteAfterDays must be at least 1, or -1 for never.");
    lifecycle.set_delete_after_days(input.Number("DeleteAfterDays"));
  }
  if (input.Has("MoveToColdStorageAfterDays"))
    lifecycle.set_cold_after_days(input.Number("MoveToColdStorageAfterDays"));
  if (input.Has("OptInToArchiveForSupportedResources"))
    lifecycle.set_archive(input.Flag("OptInToArchiveForSupportedResources"));
  return std::nullopt;
}

std::optional<ApiError> ReadOptions(const Call& call, const efs::Input& input,
                                    const char* completion_window, pb::BackupOptions& options) {
  if (input.Has("StartWindowMinutes"))
    options.set_start_window_minutes(input.Number("StartWindowMinutes"));
  if (input.Has(completion_window))
    options.set_completion_window_minutes(input.Number(completion_window));
  if (auto error = MergeTags(call, input.Map("RecoveryPointTags"), *options.mutable_tags()))
    return error;
  if (!input.Has("Lifecycle")) return std::nullopt;
  return ReadLifecycle(input.Part("Lifecycle"), *options.mutable_lifecycle());
}

std::optional<ApiError> ReadPlan(const Call& call, pb::BackupPlan& plan) {
  const efs::Input input = call.input.Part("BackupPlan");
  for (const char* member : {"AdvancedBackupSettings", "ScanSettings"}) {
    if (!input.Parts(member).empty())
      return InvalidParameter(absl::StrCat(member, " are not supported."));
  }
  const pb::BackupPlan before = plan;
  plan.set_name(input.Text("BackupPlanName"));
  plan.set_version(call.fresh_id);
  plan.clear_rules();
  std::set<std::string> names;
  std::set<std::string> vaults;
  for (const efs::Input& given : input.Parts("Rules")) {
    pb::BackupRule& rule = *plan.add_rules();
    if (auto error = ReadRule(call, given, before, rule)) return error;
    if (!names.insert(rule.name()).second)
      return InvalidParameter("Two rules have the name '" + rule.name() + "'.");
    vaults.insert(rule.options().vault());
  }
  for (const std::string& vault : vaults) {
    if (auto error = RequireVault(call, vault)) return error;
  }
  return std::nullopt;
}

pb::BackupSelection ReadSelection(const efs::Input& input) {
  pb::BackupSelection selection;
  selection.set_name(input.Text("SelectionName"));
  selection.set_role(input.Text("IamRoleArn"));
  for (const std::string& arn : input.Texts("Resources")) selection.add_resources(arn);
  for (const std::string& arn : input.Texts("NotResources")) selection.add_not_resources(arn);
  for (const efs::Input& tag : input.Parts("ListOfTags"))
    *selection.add_any_of() = ReadCondition(tag, kConditionOperators[0]);
  for (const ConditionOperator& how : kConditionOperators) {
    for (const efs::Input& tag : input.Part("Conditions").Parts(how.name))
      *selection.add_all_of() = ReadCondition(tag, how);
  }
  return selection;
}

}  // namespace openefs::control::backup
