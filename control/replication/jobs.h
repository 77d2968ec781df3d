// The background job that keeps the destinations of replications up to date.
#pragma once

#include <memory>

#include "control/replication/services.h"
#include "control/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeReplicateJob(ReplicationServices::FindHome find_home, RootKeyPtr root_key);

}  // namespace openefs::control
