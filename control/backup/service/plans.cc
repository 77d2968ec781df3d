#include "control/backup/service/plans.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/strip.h"
#include "common/check.h"
#include "common/policy/arn.h"
#include "common/policy/wildcard.h"
#include "control/backup/service/cron.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control {
namespace {

constexpr char kDefaultBackupSchedule[] = "cron(0 5 ? * * *)";
constexpr uint64_t kDefaultStartWindowMinutes = 480;
constexpr uint64_t kDefaultCompletionWindowMinutes = 10'080;
constexpr int64_t kAutomaticRetentionDays = 35;

bool MeetsTagCondition(const pb::BackupSelection::Condition& condition,
                       const pb::EfsFileSystem& file_system) {
  const absl::string_view key = absl::StripPrefix(condition.key(), "aws:ResourceTag/");
  const auto matches = [&](const pb::EfsTag& tag) {
    return tag.key() == key &&
           (condition.like() ? policy::MatchesWildcard(condition.value(), tag.value())
                             : condition.value() == tag.value());
  };
  return std::ranges::any_of(file_system.tags(), matches) != condition.negated();
}

}  // namespace

pb::BackupOptions DefaultBackupOptions(const std::string& vault) {
  pb::BackupOptions options;
  options.set_vault(vault);
  options.set_start_window_minutes(kDefaultStartWindowMinutes);
  options.set_completion_window_minutes(kDefaultCompletionWindowMinutes);
  return options;
}

absl::Status ScheduleBackupRule(uint64_t now_ms, pb::BackupRule& rule) {
  const auto cron = CronSchedule::Parse(
      rule.schedule().empty() ? kDefaultBackupSchedule : rule.schedule(), rule.time_zone());
  if (cron.ok()) rule.set_next_run_ms(cron->NextAfter(now_ms));
  return cron.status();
}

bool SelectsFileSystem(const pb::BackupSelection& selection, const std::string& region,
                       const pb::EfsFileSystem& file_system) {
  const std::string arn = policy::FileSystemArn(region, file_system.account(), file_system.id());
  const auto names = [&](const std::string& pattern) {
    return policy::MatchesWildcard(pattern, arn);
  };
  const auto holds = [&](const auto& condition) {
    return MeetsTagCondition(condition, file_system);
  };
  const bool included = (selection.resources().empty() && selection.any_of().empty()) ||
                        std::ranges::any_of(selection.resources(), names) ||
                        std::ranges::any_of(selection.any_of(), holds);
  return included && std::ranges::all_of(selection.all_of(), holds) &&
         std::ranges::none_of(selection.not_resources(), names);
}

pb::BackupPlan NewAutomaticBackupPlan(const std::string& account, uint64_t now_ms) {
  pb::BackupPlan plan;
  plan.set_account(account);
  plan.set_id(kAutomaticBackupPlan);
  plan.set_name(kAutomaticBackupPlan);
  plan.set_version("initial");
  plan.set_created_ms(now_ms);
  pb::BackupRule& rule = *plan.add_rules();
  rule.set_id("daily");
  rule.set_name("daily");
  rule.set_schedule(kDefaultBackupSchedule);
  rule.set_time_zone(kDefaultBackupTimeZone);
  *rule.mutable_options() = DefaultBackupOptions(kAutomaticBackupVault);
  rule.mutable_options()->mutable_lifecycle()->set_delete_after_days(kAutomaticRetentionDays);
  OPENEFS_CHECK(ScheduleBackupRule(now_ms, rule).ok());
  return plan;
}

void EnsureAutomaticBackupPlan(Draft& draft, const std::string& account, uint64_t now_ms) {
  const std::string key = backup_keys::Key(backup_keys::kPlans, account, kAutomaticBackupPlan);
  if (draft.Find<pb::BackupPlan>(key)) return;
  StoreBackupVault(draft, FindOrMakeBackupVault(draft, account, kAutomaticBackupVault, now_ms));
  draft.Put(key, NewAutomaticBackupPlan(account, now_ms));
}

}  // namespace openefs::control
