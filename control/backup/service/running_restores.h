// Whatever replaces a file system's content would undo a part of a restore job that copies into it,
// and that job would still complete. So they exclude each other.
#pragma once

#include "control/core/records/draft.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Whether a job that restores a recovery point into it is queued or running.
bool HasActiveRestoreJob(Draft& draft, const pb::EfsFileSystem& file_system);

}  // namespace openefs::control
