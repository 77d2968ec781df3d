#include <utility>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult DeleteBackupPlan(const Call& call) {
  const auto plan = FindPlan(call);
  if (!plan && call.records.again()) return Reply(200, {});
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  if (plan->id() == kAutomaticBackupPlan) {
    return InvalidRequest("The automatic plan cannot be deleted; disable backup policies instead.");
  }
  if (plan->selections() > 0) {  // Terraform retries on these words
    return InvalidRequest(
        "Related backup plan selections must be deleted prior to backup plan deletion.");
  }
  call.records.Remove(KeyOf(call, backup_keys::kPlans, plan->id()));
  call.records.Remove(plan->token_key());
  boost::json::object body = Describe(call, *plan);
  body["DeletionDate"] = Seconds(NowMs(call));
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::backup
