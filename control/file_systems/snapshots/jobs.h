// The background job that takes scheduled snapshots, and deletes expired ones.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeTendSnapshotsJob();

}  // namespace openefs::control
