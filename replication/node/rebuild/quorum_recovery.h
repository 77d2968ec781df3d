// Loss-of-quorum recovery: makes the replica of a stopped node the only voter of its group, as
// etcd's --force-new-cluster does. The other members become learners.
//
// The upper half of a term is a recovery epoch, which elections never reach. A replica that hears
// of a later epoch is fenced: it stops voting, and is rebuilt from the recovered group.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replication/log/log_store.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/io/identity.h"

namespace openefs::replication {

// Of the last recovery before `term`. 0: there was none.
uint64_t EpochOf(uint64_t term);

// Epochs count seconds since 2020, so the later of two recoveries wins even if it never heard of
// the earlier one. They are rounded up by node id, so that of two simultaneous recoveries one
// fences the other, unless the ids differ by a multiple of 16.
uint64_t FirstTermOfNewEpoch(uint64_t term, int64_t wall_ms, NodeId self);

// Whether a node may delete its `replica` of a placed group when the system group places that group
// elsewhere. A system group without a leader here may have been rolled back, and a recovered one
// may have forgotten a move. Then the group itself must have let the replica go.
bool MayDropReplica(const GroupStatus& system, const GroupStatus& replica, NodeId self);

bool IsFencedBy(const raft::Raft& replica, const pb::RaftMessage& message);

// Applies `entries` as committed ones.
absl::Status ReplayInto(StateMachine* machine, const std::vector<raft::Entry>& entries);

class QuorumRecovery {
 public:
  // Errors: those of LogStore::Open and Identity::Open.
  static absl::StatusOr<QuorumRecovery> Open(const ReplicaNodeOptions& options, const Clock* clock);

  const Identity& identity() const { return *identity_; }

  struct Survey {
    raft::Configuration members;
    uint64_t last_index = 0;
    uint64_t last_term = 0;  // 0: the log does not reach the store's last entry
    uint64_t commit_index = 0;
    std::vector<raft::Entry> unapplied;
    std::string quarantine;  // why the replica waits to be rebuilt; empty: it does not
  };
  // Of a group whose state machine has applied `applied_index`.
  absl::StatusOr<Survey> Inspect(GroupId group, uint64_t applied_index) const;

  // Applies the whole log to `machine`, because an entry that is not known to be committed may have
  // been acknowledged. `advance` then moves the state, durably, to an index that no old member has
  // reached, and returns that index. After an interruption the replica is quarantined, and the call
  // can be repeated.
  absl::Status Recover(GroupId group, StateMachine* machine,
                       const std::function<absl::StatusOr<uint64_t>()>& advance);

 private:
  QuorumRecovery() = default;

  raft::Configuration MembersOnRecord(GroupId group) const;
  raft::Configuration AsOnlyVoter(raft::Configuration members, uint64_t life) const;
  absl::Status ResetLog(GroupId group, uint64_t index, raft::Configuration members);

  ReplicaNodeOptions options_;
  const Clock* clock_ = nullptr;
  std::unique_ptr<LogStore> log_;
  std::unique_ptr<Identity> identity_;
};

}  // namespace openefs::replication
