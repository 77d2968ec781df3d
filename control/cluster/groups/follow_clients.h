// Begins the migrations that bring a file system's leader into its clients' zone.
#pragma once

#include "absl/status/statusor.h"
#include "control/cluster/groups/file_system_affinity.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// Begins at most one, and gives up any that has no room to end. `affinity` has just observed
// `layout`, and `cluster_ms` is the time of `context.cluster`. Returns the next round's
// GroupLayout::wanted_replicas. Blocks.
absl::StatusOr<uint32_t> FollowClients(JobContext& context, const GroupLayout& layout,
                                       uint64_t cluster_ms, FileSystemAffinity& affinity);

}  // namespace openefs::control
