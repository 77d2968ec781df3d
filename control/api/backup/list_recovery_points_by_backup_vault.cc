#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult ListRecoveryPointsByBackupVault(const Call& call) {
  const std::string name = call.input.Text("BackupVaultName");
  const auto vault = FindBackupVault(call.records, call.caller.account, name);
  if (!vault) return NotFound("Backup vault", name);
  return ListPage<pb::RecoveryPoint>(call, KeyOf(call, backup_keys::kPoints, ""), "RecoveryPoints");
}

}  // namespace openefs::control::backup
