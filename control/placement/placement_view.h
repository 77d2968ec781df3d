// The cluster map as one who places fragments looks at it: how loaded nodes are, and who may take
// what.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/pool.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

class PlacementView {
 public:
  struct Node {
    const pb::DataNode* record = nullptr;
    bool of_pool = true;       // it may hold places of the pool
    double weight = 1;         // its capacity
    uint32_t places = 0;       // held or on their way here
    uint32_t data_places = 0;  // of these, with data fragments: reads go there
    double Load(uint32_t more = 0) const { return (places + more) / weight; }
  };

  // `nodes` and what the groups of `pool` already have on them. The records must outlive the view.
  PlacementView(const std::vector<const pb::DataNode*>& nodes,
                const std::vector<const pb::PlacementGroup*>& groups, const Pool& pool);

  Node* Find(uint32_t node_id);
  std::map<uint32_t, Node>& nodes() { return nodes_; }

  // Whether three zones have nodes that the pool can keep.
  bool has_three_zones() const { return has_three_zones_; }

  // Whether a node that is there may take `place` of a group, where `members` hold the others. A
  // short group (growth.h) stays on the disks of its host until there are three zones.
  bool MayTake(const Node& node, const std::vector<uint32_t>& members, size_t place) const;

  // Whether the holder of `place` may keep it. Of two places that must not be together the later
  // one leaves: a disk was put into another host, or a zone that was lost has nodes again.
  bool MayKeep(const std::vector<uint32_t>& members, size_t place) const;

  // The node for `place` that keeps the group spread over zones and the load even. Null: none may.
  Node* Choose(const std::vector<uint32_t>& members, size_t place, bool data);

  // The zone that has fewest of the group's places: where a node is missing if there is no node.
  std::string ZoneInNeed(const std::vector<uint32_t>& members, size_t place) const;

  // Who holds the places of a group once its move is through; 0: nobody.
  static std::vector<uint32_t> MembersToBe(const pb::PlacementGroup& group);

 private:
  bool IsShort(const std::vector<uint32_t>& members) const;
  bool MayShareHost(const pb::DataNode& node, const std::vector<uint32_t>& members,
                    size_t place) const;
  int MaxInZone(size_t places) const;
  int InZone(const std::string& az, const std::vector<uint32_t>& members, size_t place) const;

  std::map<uint32_t, Node> nodes_;    // those that are not gone
  std::map<std::string, int> zones_;  // nodes in each; 0: all of them are gone
  bool is_regional_ = true;
  bool has_three_zones_ = false;
};

// What fails as a whole: the host of a data node. A node that names none is one of its own.
std::string HostOf(const pb::DataNode& node);

// The same, but nodes at one loopback address, which name no host, share their machine.
std::string MachineOf(const pb::DataNode& node);

// Whether the node is in the pool's zone and takes its class.
bool Serves(const pb::DataNode& node, const Pool& pool);

// As PlacementView::has_three_zones.
bool HasThreeZones(const pb::ClusterMap& map, const Pool& pool);

// A place that holds data of its blobs, not parity.
bool HoldsData(pb::Code code, size_t place);

}  // namespace openefs::control
