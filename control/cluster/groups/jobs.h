// The background jobs that place metadata groups, file systems and shards.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

class ReplicaAdmin;
using ConnectReplicas = std::function<std::unique_ptr<ReplicaAdmin>(std::shared_ptr<StopSignal>)>;
std::unique_ptr<Job> MakePlaceGroupsJob(ConnectReplicas connect);
std::unique_ptr<Job> MakeMigrateFileSystemsJob();
std::unique_ptr<Job> MakeTendShardsJob();
std::unique_ptr<Job> MakeBalanceShardsJob();

}  // namespace openefs::control
