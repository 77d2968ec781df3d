// Which data node has which fragment of a placement group's blobs: the one place that reads this
// out of the cluster map.
#pragma once

#include <cstdint>
#include <vector>

#include "common/ids.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

struct FragmentPlace {
  NodeId node = 0;
  uint32_t fragment = 0;
  enum Role {
    kHolds,   // all blobs in use have their fragment here
    kTakes,   // the place is on its way here: new blobs have it here too, of the others some
    kLeaves,  // the place has left, and some fragments may be left
  } role = kHolds;
};

// A fragment may have two places, or none that anybody holds.
std::vector<FragmentPlace> PlacesOf(const pb::PlacementGroup& group);

// Null: the map has none of this id.
const pb::PlacementGroup* FindPlacementGroup(const pb::ClusterMap& map, uint32_t id);
const pb::DataNode* FindDataNode(const pb::ClusterMap& map, NodeId id);
bool IsUp(const pb::ClusterMap& map, NodeId id);

// Places that a node holds, or still has fragments of.
uint32_t PlacesOn(const pb::ClusterMap& map, NodeId node);
// The same with those that are on their way to it. A node is empty when it has none.
uint32_t PlacesOnOrTo(const pb::ClusterMap& map, NodeId node);
// Places of a group whose node is there.
int PlacesUp(const pb::ClusterMap& map, const pb::PlacementGroup& group);
// Places that were on a node that lost its disk, or are on their way, anywhere.
uint32_t PlacesUnderWay(const pb::ClusterMap& map);

}  // namespace openefs::control
