#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"

namespace openefs::control::backup {

ApiResult GetRecoveryPointRestoreMetadata(const Call& call) {
  const auto point = FindPoint(call);
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  return Reply(200, {{"BackupVaultArn", Arn(call, kVaultType, point->vault())},
                     {"RecoveryPointArn", Arn(call, kPointType, point->id())},
                     {"ResourceType", "EFS"},
                     {"RestoreMetadata", {{"file-system-id", point->source().id()}}}});
}

}  // namespace openefs::control::backup
