// The background job that keeps the destinations of replications up to date.
#pragma once

#include <functional>
#include <memory>

#include "control/core/scheduler/job.h"
#include "control/file_systems/replication/destination.h"
#include "control/file_systems/replication/services.h"

namespace openefs::control {

std::unique_ptr<Job> MakeReplicateJob(ReplicationServices::FindHome find_home, RootKeyPtr root_key);

// The same with another transport than HTTPS. Each step connects once.
using ConnectToPeer = std::function<absl::StatusOr<CallSource>(const ReplicationServices&,
                                                               const pb::EfsReplication&)>;
std::unique_ptr<Job> MakeReplicateJobOver(ReplicationServices::FindHome find_home,
                                          ConnectToPeer connect);

}  // namespace openefs::control
