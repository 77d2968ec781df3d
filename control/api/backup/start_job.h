// What StartBackupJob and StartRestoreJob have in common.
#pragma once

#include <optional>

#include "control/api/backup/resources.h"

namespace openefs::control::backup {

// Enqueues the job that `prepare` fills in, unless the request's token has started one before.
// `kind` is the prefix of the job's key.
using PrepareJob = std::optional<ApiError> (*)(const Call& call, pb::BackupJob& job);
ApiResult StartJob(const Call& call, const char* kind, PrepareJob prepare);

}  // namespace openefs::control::backup
