// Parts disks that share so many placement groups that one would supply over a tenth of the other's
// rebuild. Two disks of a zone exchange one place each, so the load stays as it is. Every swap
// lowers the number of groups shared beyond the limit and raises none, so swapping ends. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "common/ids.h"
#include "proto/cluster.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// With fewer disks, a few of them supply a rebuild in any layout, so no data moves for it.
inline constexpr size_t kLeastDisksToSwap = 24;

struct SwapPolicy {
  size_t max_moves = 32;  // half of MovePolicy's, so that a rebuild can begin beside them
  // A disk holds both places until the swap is through, so it takes part in few at once.
  int swaps_per_node = 1;
  // Whether the node has room for one more place like the `places` that it has of a layout.
  std::function<bool(NodeId node, uint32_t places)> has_room = nullptr;
};

// The moves of the next swaps, in pairs. For a map in which PlanMoves finds nothing to do. Empty
// while a place moves, and for a layout with a holder that is not up.
std::vector<pb::BeginMoves::Move> PlanSwaps(const pb::ClusterMap& map,
                                            const SwapPolicy& policy = {});

}  // namespace openefs::control
