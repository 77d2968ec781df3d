#include <boost/json/array.hpp>
#include <string>
#include <utility>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"

namespace openefs::control::backup {
namespace {

// Terraform takes a schedule or lifecycle that it did not send for drift.
boost::json::object DescribeRule(const pb::BackupRule& rule) {
  const pb::BackupOptions& options = rule.options();
  boost::json::object item = {{"RuleId", rule.id()},
                              {"RuleName", rule.name()},
                              {"TargetBackupVaultName", options.vault()},
                              {"ScheduleExpressionTimezone", rule.time_zone()},
                              {"StartWindowMinutes", options.start_window_minutes()},
                              {"CompletionWindowMinutes", options.completion_window_minutes()},
                              {"EnableContinuousBackup", false}};
  if (!rule.schedule().empty()) item["ScheduleExpression"] = rule.schedule();
  if (options.has_lifecycle()) item["Lifecycle"] = DescribeLifecycle(options.lifecycle());
  if (!options.tags().empty()) item["RecoveryPointTags"] = DescribeTags(options.tags());
  if (rule.next_run_ms() != 0)
    item["NextExecutionDate"] = Seconds(rule.next_run_ms());  // beyond AWS
  return item;
}

}  // namespace

// Only the current version of a plan is kept.
ApiResult GetBackupPlan(const Call& call) {
  const auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  const std::string version = call.input.Text("VersionId");
  if (!version.empty() && version != plan->version())
    return NotFound("Backup plan version", version);
  boost::json::array rules;
  for (const pb::BackupRule& rule : plan->rules()) rules.push_back(DescribeRule(rule));
  boost::json::object body = Describe(call, *plan);
  body["BackupPlan"] = {{"BackupPlanName", plan->name()}, {"Rules", std::move(rules)}};
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::backup
