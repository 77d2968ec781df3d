// NodeRoom: room on disks. How much log the groups of a node keep, what is given back when its disk
// is full, and whether those of a group's voters whose disks are not full are a quorum.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <vector>

#include "common/clock.h"
#include "replication/log/log_store.h"
#include "replication/node/multiraft/node_groups.h"
#include "replication/node/peers/peers.h"

namespace openefs::replication {

class NodeRoom {
 public:
  NodeRoom(const ReplicaNodeOptions& options, const Clock* clock)
      : options_(options), clock_(clock) {}

  // ---- any thread; as ReplicaNode says ----
  void SetFull(bool full) { full_ = full; }
  bool full() const { return full_; }
  bool Lacks(GroupId group) const;

  // ---- in a turn of the loop ----
  // What another node says of its disk.
  void OnHeartbeatReply(const pb::RaftMessage& message);
  // After every turn of a group.
  void Judge(const Group& group, const Peers& peers);
  // Log that nobody needs enough goes.
  void Tick(const LogStore& log, NodeGroups& groups);

 private:
  bool HasRoom(NodeId node, const Peers& peers) const;
  void LimitLogs(const LogStore& log, NodeGroups& groups) const;
  void GiveBackLog(const LogStore& log, NodeGroups& groups);

  const ReplicaNodeOptions& options_;
  const Clock* const clock_;

  std::atomic<bool> full_{false};
  std::vector<std::atomic<bool>> lacking_ =
      std::vector<std::atomic<bool>>(kGroupIdLimit);  // by group; written by the loop

  int64_t began_ms_ = 0;         // when the loop began
  std::set<NodeId> full_peers_;  // as they said last
  int64_t gave_back_ms_ = 0;
};

}  // namespace openefs::replication
