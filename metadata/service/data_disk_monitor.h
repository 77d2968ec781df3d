// Decides which data nodes writers go around because their disks are sick. Memory of the system
// group's leader. Such a node is set DOWN, so the durability rules are those for a dead node.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/disk/sick_disk_detector.h"
#include "common/ids.h"
#include "proto/cluster.pb.h"

namespace openefs::metadata {

// Called only while a disk is slow or a node is cut off. Null: there are none.
using ReadPlacementGroups = std::function<std::vector<pb::PlacementGroup>()>;

// How many nodes of a placement group may be down while it takes writes.
int SpareNodesOf(pb::Code code);

// Whether a group that has one of the `avoided` nodes still takes writes without the `absent`
// nodes, which include the avoided ones. True for any other group.
bool WritesGoOnWithout(const std::set<NodeId>& avoided, const std::set<NodeId>& absent,
                       const pb::PlacementGroup& group);

// Not thread-safe.
class DataDiskMonitor {
 public:
  // `latencies_ms` has the nodes whose heartbeats arrive. Returns those that shall be DOWN.
  std::set<NodeId> Judge(const std::vector<pb::DataNode>& nodes,
                         const std::map<NodeId, int64_t>& latencies_ms, int64_t now_ms,
                         const ReadPlacementGroups& groups);

  // With one line for each, whether the node is DOWN or not.
  std::map<NodeId, std::string> SickDisks() const;

 private:
  bool IsSick(const pb::DataNode& node, int64_t latency_ms, int64_t peers_ms, int64_t now_ms);

  std::map<NodeId, SickDiskDetector> detectors_;
};

}  // namespace openefs::metadata
