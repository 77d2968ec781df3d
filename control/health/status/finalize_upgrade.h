// The job that finalizes an upgrade once all nodes run the new program.
#pragma once

#include <memory>

#include "control/cluster/groups/jobs.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeFinalizeUpgradeJob(ConnectReplicas connect);

}  // namespace openefs::control
