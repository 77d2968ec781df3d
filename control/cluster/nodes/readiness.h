// Whether a cluster can bear a step of its maintenance now. Pure. FAILED_PRECONDITION says in one
// line what is missing.
#pragma once

#include "absl/status/status.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/cluster/nodes/quorum.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Before any role is restarted: every group has a leader.
absl::Status CheckReplicasServe(const MetadataNodes& nodes);
// Before a metadata node is restarted. A group of fewer than three voters has to wait for that in
// any case, so it forbids nothing.
absl::Status CheckReplicaMayRestart(const MetadataAnswers& answers, NodeId node);
// Before the first role gets this program: the cluster would go on serving under it.
absl::Status CheckUpgradeMayRoll(const MetadataAnswers& answers);
// No data node is down, but for `except`. `advice` ends the line.
absl::Status CheckDataNodesAreUp(const pb::ClusterMap& map, const char* advice = "",
                                 NodeId except = 0);

// Before a metadata node that works is removed.
absl::Status CheckReplicaMayLeave(const MetadataAnswers& answers, NodeId node);
inline absl::Status CheckReplicaMayLeave(const MetadataNodes& nodes, NodeId node) {
  return CheckReplicaMayLeave(nodes.nodes(), node);
}

// Before a data node's disk is changed: what is on it is whole without it.
absl::Status CheckDiskMayGo(const pb::ClusterMap& map, NodeId node);

}  // namespace openefs::control
