// Whether a cluster can bear a step of its maintenance now. Pure. FAILED_PRECONDITION says in one
// line what is missing.
#pragma once

#include "absl/status/status.h"
#include "control/nodes/metadata_nodes.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Before a role is restarted: every group has a leader, and all its voters serve.
absl::Status CheckReplicasServe(const MetadataNodes& nodes);
// The same for data nodes, but for `except`. `advice` ends the line.
absl::Status CheckDataNodesAreUp(const pb::ClusterMap& map, const char* advice = "",
                                 NodeId except = 0);

// Before a metadata node that works is removed: every group has a majority of others that answers.
absl::Status CheckReplicaMayLeave(const MetadataNodes& nodes, NodeId node);

// Before a data node's disk is changed: what is on it is whole without it.
absl::Status CheckDiskMayGo(const pb::ClusterMap& map, NodeId node);

}  // namespace openefs::control
