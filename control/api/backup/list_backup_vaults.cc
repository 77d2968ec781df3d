#include "control/api/backup/actions.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListBackupVaults(const Call& call) {
  return ListPage<pb::BackupVault>(call, KeyOf(call, backup_keys::kVaults, ""), "BackupVaultList");
}

}  // namespace openefs::control::backup
