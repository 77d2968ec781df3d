#include "control/api/backup/actions.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListBackupJobs(const Call& call) {
  return ListPage<pb::BackupJob>(call, KeyOf(call, backup_keys::kBackupJobs, ""), "BackupJobs");
}

}  // namespace openefs::control::backup
