// The background jobs that keep fragments complete and in their places, and delete garbage.
#pragma once

#include <memory>

#include "control/cluster/placement/pool_growth.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeCollectJob();
std::unique_ptr<Job> MakeRepairJob();
std::unique_ptr<Job> MakeCompareJob();
std::unique_ptr<Job> MakeAdmitDisksJob();
// A data node that is silent for longer is given up, and what it had rebuilt elsewhere.
std::unique_ptr<Job> MakeMovePlacesJob();
std::unique_ptr<Job> MakeGrowPoolsJob(SizingOfPool sizing = UsualSizing);

}  // namespace openefs::control
