#include "control/backup/service/running_restores.h"

#include <algorithm>
#include <string>

#include "control/backup/service/job_records.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control {

bool HasActiveRestoreJob(Draft& draft, const pb::EfsFileSystem& file_system) {
  const auto queue = draft.Find<pb::BackupQueue>(
      backup_keys::Key(backup_keys::kRestoreQueues, file_system.account(), file_system.id()));
  return queue && std::ranges::any_of(queue->jobs(), [&](const std::string& key) {
           const auto job = draft.Find<pb::BackupJob>(key);
           return job && !HasBackupJobEnded(*job);
         });
}

}  // namespace openefs::control
