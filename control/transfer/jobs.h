// The background job of this folder.
#pragma once

#include <memory>

#include "control/scheduler/job.h"

namespace openefs::control {

// Runs restores in place (restore.h).
std::unique_ptr<Job> MakeRestoreSnapshotsJob();

}  // namespace openefs::control
