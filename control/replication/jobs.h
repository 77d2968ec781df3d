// The background job that keeps the destinations of replications up to date.
#pragma once

#include <functional>
#include <memory>

#include "control/replication/destination.h"
#include "control/replication/services.h"
#include "control/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeReplicateJob(ReplicationServices::FindHome find_home, RootKeyPtr root_key);

// The same with another transport than HTTPS. Each step connects once.
using ConnectToPeer = std::function<absl::StatusOr<CallSource>(const ReplicationServices&,
                                                               const pb::EfsReplication&)>;
std::unique_ptr<Job> MakeReplicateJobOver(ReplicationServices::FindHome find_home,
                                          ConnectToPeer connect);

}  // namespace openefs::control
