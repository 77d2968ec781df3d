// Metadata nodes that give their placed groups away before they are removed. Calls block; statuses
// are those of the record store.
#pragma once

#include <set>
#include "control/cluster/nodes/replica_admin.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

absl::StatusOr<std::set<NodeId>> ReadDrainingNodes(metadata::RecordStore& records);

// Waits until a control node has moved the node's groups, and takes it out of the cluster; one that
// nobody hears is taken out first. Whoever stops waiting leaves it draining, and may call this
// again.
absl::Status DrainAndRemove(ReplicaAdmin& admin, metadata::MetadataClient& client, NodeId node);

// The node takes groups again.
absl::Status EndDraining(metadata::MetadataClient& client, NodeId node);

}  // namespace openefs::control
