#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"

namespace openefs::control::backup {

ApiResult UpdateBackupPlan(const Call& call) {
  auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  if (auto error = ReadPlan(call, *plan)) return *error;
  StorePlan(call, *plan);
  return Reply(200, Describe(call, *plan));
}

}  // namespace openefs::control::backup
