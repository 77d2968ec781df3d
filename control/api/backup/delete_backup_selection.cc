#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult DeleteBackupSelection(const Call& call) {
  auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  const std::string id = call.input.Text("SelectionId");
  const std::string key = KeyOf(call, backup_keys::kSelections, plan->id(), id);
  const auto selection = call.records.Find<pb::BackupSelection>(key);
  if (!selection && call.records.again()) return Reply(200, {});
  if (!selection) return NotFound("Backup selection", id);
  call.records.Remove(key);
  call.records.Remove(selection->token_key());
  plan->set_selections(plan->selections() - 1);
  StorePlan(call, *plan);
  return Reply(200, {});
}

}  // namespace openefs::control::backup
