// The background jobs of this folder.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// Runs restores in place (restore.h).
std::unique_ptr<Job> MakeRestoreSnapshotsJob();
// Makes file systems writable whose restore or replication a recovery has forgotten.
std::unique_ptr<Job> MakeEndAbandonedTransfersJob();

}  // namespace openefs::control
