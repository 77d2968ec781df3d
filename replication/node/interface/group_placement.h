// Groups that come to a node and go while it runs. Both are planned rebuilds (group_rebuild.h):
//
//   never here -> RESETS -> DONE -> LEAVES -> LEFT -> ASKS, in its next life -> RESETS -> DONE
#pragma once

#include <optional>
#include <vector>
#include "common/ids.h"
#include "proto/raft.pb.h"
#include "replication/node/interface/state_machine.h"

namespace openefs::replication {

struct GroupPlacement {
  GroupId group = 0;
  StateMachine* machine = nullptr;  // the same every time; it outlives the node
  std::vector<NodeId> first_voters;
  bool here = true;  // false: a committed configuration does without this node
};

// The mark that follows `before`, which is null if the group was never here. Nothing: it is so
// already, or the replica is being emptied just now.
std::optional<pb::GroupRebuild> MarkToPlace(const pb::GroupRebuild* before,
                                            const GroupPlacement& placement);

// Whether the group was brought here, and has not begun to leave.
bool IsPlacedHere(const pb::GroupRebuild& mark);

}  // namespace openefs::replication
