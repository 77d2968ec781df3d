// Which data nodes are alive, judged by their heartbeats: memory of the system group's leader. It
// only ever proposes; the cluster map changes by Raft entries.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "metadata/service/data_disk_monitor.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Times are a monotonic clock's milliseconds. Any thread.
class NodeMonitor {
 public:
  explicit NodeMonitor(int64_t timeout_ms) : timeout_ms_(timeout_ms) {}

  // A term begins: every node has one full timeout to be heard before it is judged.
  void Reset(int64_t now_ms);

  void Heard(uint32_t node_id, int64_t now_ms, int64_t disk_latency_ms = 0);

  // It is there, but of no use to writers: as one that has been silent for long.
  void HeardFailing(uint32_t node_id, int64_t now_ms);

  // The nodes that several zones cannot reach, dead or alive. The set outlasts a term.
  void NoteCutOff(const std::set<NodeId>& nodes);

  // Status changes the map needs: DOWN for the silent, UP for those heard again. GONE is for ever.
  // A node that has just registered has a full timeout for its first heartbeat. A node with a
  // sick disk counts as silent (data_disk_monitor.h). So do the nodes that are cut off, if every
  // placement group takes writes without them. With `spares_own_zone`, they stay up for the One
  // Zone groups that need them.
  std::vector<pb::SetNodeStatus> Judge(const std::vector<pb::DataNode>& nodes, int64_t now_ms,
                                       const ReadPlacementGroups& groups = nullptr,
                                       bool spares_own_zone = false);

  // By node, with one line for each.
  std::map<NodeId, std::string> SickDisks();
  // Those whose heartbeats arrive, whether they are DOWN or not.
  std::set<NodeId> CutOffNodes();

 private:
  // By node, whether it stays up in its own zone. `absent` has the nodes that are DOWN anyway.
  std::map<NodeId, bool> JudgeCutOff(std::set<NodeId> absent, const ReadPlacementGroups& groups,
                                     bool spares_own_zone) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const int64_t timeout_ms_;

  Mutex mu_;
  int64_t judged_ms_ ABSL_GUARDED_BY(mu_) = 0;                            // or when the term began
  absl::flat_hash_map<uint32_t, int64_t> known_ms_ ABSL_GUARDED_BY(mu_);  // in the map since then
  absl::flat_hash_map<uint32_t, int64_t> heard_ms_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, int64_t> latencies_ms_ ABSL_GUARDED_BY(mu_);  // of nodes that are not silent
  std::map<NodeId, int64_t> failing_ms_ ABSL_GUARDED_BY(mu_);    // when each said so last
  std::map<NodeId, int64_t> returned_ms_ ABSL_GUARDED_BY(mu_);   // lately, after a silence
  std::set<NodeId> cut_off_ ABSL_GUARDED_BY(mu_);
  DataDiskMonitor disks_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
