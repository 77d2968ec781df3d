// Keeps leaders away from the hosts that are in maintenance, and their replicas in place.
#pragma once

#include <map>

#include "common/ids.h"
#include "control/cluster/groups/group_plan.h"
#include "control/cluster/nodes/replica_admin.h"
#include "proto/maintenance.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Such a node gets no leadership and no new replica, and does not count as lost.
void HoldReplicas(const pb::Maintenance& maintenance, GroupLayout& layout);

// The successor for each group that such a host leads, or 0 while none has caught up. A group is
// left out if no other healthy voter answers. Pure.
std::map<GroupId, NodeId> PlanEvacuation(
    const std::map<NodeId, pb::MetadataNodeStatus>& nodes,
    const std::map<GroupId, pb::MetadataNodeStatus::Group>& leaders,
    const pb::Maintenance& maintenance);

// Asks for some of those transfers, by what `nodes` last heard. False: none is needed. Blocks.
bool EvacuateLeaders(ReplicaAdmin& nodes, const pb::Maintenance& maintenance);

}  // namespace openefs::control
