// Keeps background jobs out of the last free space of the data disks, which is for clients.
#pragma once

#include "absl/status/status.h"
#include "common/pool.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Begins the message below, for places that do not say by themselves that the job is paused.
inline constexpr char kPausedPrefix[] = "paused: ";

// Whether jobs may add data to the pool. RESOURCE_EXHAUSTED, with a message for users: most of its
// placement groups have a node that is low on space. The job then pauses, and does not fail.
absl::Status CheckHeadroom(const pb::ClusterMap& map, const Pool& pool);

}  // namespace openefs::control
