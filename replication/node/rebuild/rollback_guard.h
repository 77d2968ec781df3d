// Exchanges the stamps of disk_history.h, and quarantines every replica of a node that was rolled
// back. That happens before the node sends anything to the peer that revealed it.
//
// A quarantined replica is emptied only when a quorum of the others agrees (group_rebuild.h). So a
// restored minority heals by itself, while a restored majority stops and keeps every store.
#pragma once

#include "replication/node/rebuild/disk_history.h"
#include "replication/node/rebuild/node_rebuilds.h"

namespace openefs::replication {

// As MarkToRebuild, with a life that no lost history has used.
pb::GroupRebuild MarkAfterRollback(const pb::GroupRebuild* before, GroupId group, std::string why,
                                   int64_t wall_ms);

// In a turn of the loop only.
class RollbackGuard {
 public:
  // The arguments outlive the guard.
  RollbackGuard(const ReplicaNodeOptions& options, Identity* identity, Peers* peers,
                NodeGroups* groups, NodeRebuilds* rebuilds, const Clock* clock);

  void Start();
  void Stop() { history_.Stop(); }

  // Any thread.
  std::optional<pb::DiskStamp> DurableStamp() const { return history_.DurableStamp(); }

  void Tick();
  void SendStamp(NodeId to);
  void OnBatch(const pb::RaftMessageBatch& batch);

  pb::PeerWelcome WithEvidence(NodeId to, pb::PeerWelcome welcome) const;
  // Call it before Peers hears of the welcome. True: the replicas were quarantined just now. After
  // an error the node must not go on.
  absl::StatusOr<bool> CheckEvidence(NodeId from, const pb::PeerWelcome& welcome);

 private:
  absl::Status Quarantine(GroupId id, const std::string& why);
  absl::Status MarkForgottenGroups(const pb::PeerWelcome& welcome);

  const bool enabled_;
  Identity* const identity_;
  Peers* const peers_;
  NodeGroups* const groups_;
  NodeRebuilds* const rebuilds_;
  const Clock* const clock_;

  DiskHistory history_;
  int64_t sent_ms_ = 0;  // of the last stamp that went to all peers
};

}  // namespace openefs::replication
