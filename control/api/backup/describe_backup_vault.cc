#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult DescribeBackupVault(const Call& call) {
  const std::string name = call.input.Text("BackupVaultName");
  const auto vault = FindBackupVault(call.records, call.caller.account, name);
  if (!vault) return NotFound("Backup vault", name);
  return Reply(200, Describe(call, *vault));
}

}  // namespace openefs::control::backup
