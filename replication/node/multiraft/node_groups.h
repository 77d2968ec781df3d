// NodeGroups: the groups of a node. Opens them on log and state machine, and knows which of them
// had input in this turn of the loop, and which tick. In a turn of the loop, or before it runs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "common/worker_pool.h"
#include "replication/log/log_store.h"
#include "replication/node/group/group.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/io/identity.h"
#include "replication/node/io/volatile_file.h"

namespace openefs::replication {

class NodeGroups {
 public:
  using Machines = std::map<GroupId, StateMachine*>;

  // All of it outlives this.
  NodeGroups(const ReplicaNodeOptions& options, const Machines& machines, LogStore* store,
             const Identity* identity, VoterClocks* clocks, Inbox* inbox);

  // What the log has of a group. It must fit the state machine: entries between them may be missing
  // neither here nor there. DATA_LOSS: the log has lost its end.
  absl::StatusOr<LogStore::GroupLog> LoadLog(GroupId id) const;
  // Opens a group, also in place of one that was reset: nobody may hold that any more.
  absl::Status Open(GroupId id);
  void Stop();

  const Machines& machines() const { return machines_; }
  const std::map<GroupId, std::unique_ptr<Group>>& all() const { return groups_; }
  // Null: there is none, or it is not open.
  Group* Find(GroupId id) const;
  // The same for who has input for it: it is processed in this turn, and ticks again.
  Group* Touch(GroupId id);

  // `now_us` is ReadLeaseTimeUs; 0 without read leases.
  void BeginTurn(uint64_t now_us) { turn_us_ = now_us; }
  const std::vector<Group*>& touched() const { return touched_; }
  void EndTurn();

  // `alive` says which nodes are.
  void Tick(const std::function<bool(NodeId)>& alive);
  // Those that tick: all that are not quiet, and until the next tick some that are. What a tick
  // costs must not grow with the groups that have nothing to do.
  const std::set<GroupId>& awake() const { return awake_; }

 private:
  absl::StatusOr<raft::DurableState> Load(GroupId id, VolatileFile& memory);

  const ReplicaNodeOptions& options_;
  const Machines& machines_;
  LogStore* const store_;
  const Identity* const identity_;
  VoterClocks* const clocks_;
  Inbox* const inbox_;

  WorkerPool appliers_;
  std::map<GroupId, std::unique_ptr<Group>> groups_;
  uint64_t turn_us_ = 0;
  std::vector<Group*> touched_;
  std::set<GroupId> awake_;
};

}  // namespace openefs::replication
