// Makes a GroupLayout from what the metadata nodes say, and remembers loads and silences.
#pragma once

#include <map>
#include <set>
#include "control/cluster/groups/group_plan.h"
#include "control/cluster/nodes/metadata_nodes.h"

namespace openefs::control {

// One thread.
class GroupSurvey {
 public:
  // The system group has a leader among `nodes`. `now_ms` is monotonic.
  GroupLayout Take(const MetadataNodes& nodes, const pb::ClusterState& state,
                   const std::set<NodeId>& draining, int64_t now_ms);

 private:
  using View = pb::MetadataNodeStatus::Group;
  struct Load {
    NodeId leader = 0;
    uint64_t segments = 0;
    double per_second = 0;
  };

  GroupLayout::Node::State Judge(const MetadataNodes& nodes, NodeId id, NodeId witness,
                                 const pb::ClusterMap& map);
  double Weigh(const View& view);

  int64_t taken_ms_ = 0;
  int64_t elapsed_ms_ = 0;  // since the survey before
  std::map<NodeId, int64_t> silent_ms_;
  std::map<GroupId, int64_t> led_ms_;  // when it last had a leader, or was first seen
  std::map<GroupId, Load> loads_;
};

}  // namespace openefs::control
