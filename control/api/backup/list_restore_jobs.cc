#include "control/api/backup/actions.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListRestoreJobs(const Call& call) {
  return ListPage<pb::BackupJob>(call, KeyOf(call, backup_keys::kRestoreJobs, ""), "RestoreJobs");
}

}  // namespace openefs::control::backup
