// The last step of a backup writes its manifest. Only then do the recovery point and the job's
// final state appear, in one transaction.
#pragma once

#include "control/backup/service/active_job.h"

namespace openefs::control {

// For a job whose checkpoint is done. The job stays RUNNING if it has more to copy.
absl::Status FinishBackupJob(ActiveBackupJob& job, const pb::EfsFileSystem& file_system,
                             const Repository& repository);

}  // namespace openefs::control
