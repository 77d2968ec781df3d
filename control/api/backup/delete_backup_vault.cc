#include <string>

#include "absl/strings/str_cat.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult DeleteBackupVault(const Call& call) {
  const std::string name = call.input.Text("BackupVaultName");
  const auto vault = FindBackupVault(call.records, call.caller.account, name);
  if (!vault && call.records.again()) return Reply(200, {});
  if (!vault) return NotFound("Backup vault", name);
  if (name == kAutomaticBackupVault)
    return InvalidRequest("The vault of automatic backups cannot be deleted.");
  if (vault->points() > 0) {
    return InvalidRequest(absl::StrCat("Backup vault '", name, "' has recovery points (",
                                       vault->points(), "); delete them first."));
  }
  call.records.Remove(KeyOf(call, backup_keys::kVaults, name));
  return Reply(200, {});
}

}  // namespace openefs::control::backup
