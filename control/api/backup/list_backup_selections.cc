#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListBackupSelections(const Call& call) {
  const auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  return ListPage<pb::BackupSelection>(call, KeyOf(call, backup_keys::kSelections, plan->id(), ""),
                                       "BackupSelectionsList");
}

}  // namespace openefs::control::backup
