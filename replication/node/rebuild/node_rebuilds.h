// NodeRebuilds: the groups of a node whose log or state is not to be trusted any more, from the
// mark to the new learner: group_rebuild.h. In a turn of the loop, or before it runs.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/worker_pool.h"
#include "replication/node/interface/group_rebuild.h"
#include "replication/node/io/identity.h"
#include "replication/node/io/log_writer.h"
#include "replication/node/multiraft/node_groups.h"
#include "replication/node/peers/peers.h"

namespace openefs::replication {

class NodeRebuilds {
 public:
  // All of it outlives this.
  NodeRebuilds(const ReplicaNodeOptions& options, Identity* identity, LogStore* store,
               LogWriter* writer, NodeGroups* groups, Inbox* inbox, const Clock* clock);

  // The log has lost what others were told of, nobody can tell of which groups: all are marked.
  // DATA_LOSS: nobody else has them.
  static absl::Status MarkAll(const NodeGroups::Machines& groups, const absl::Status& damage,
                              Identity* identity, const Clock* clock);

  // Before groups are opened: marks the condemned ones, goes on where the last run stopped, and
  // looks for logs that have lost their end.
  absl::Status Recover(const std::map<GroupId, absl::Status>& condemned);

  bool Contains(GroupId id) const { return rebuilds_.contains(id); }
  // No group is out that has a say in who is a peer.
  bool KnowsPeers() const;
  // One line for people about each; it is empty where nothing is damaged.
  std::map<GroupId, std::string> Describe() const;

  // A group of the running node is condemned; it takes no part from here on. Errors, here and
  // below: this node must not go on.
  absl::Status Begin(Group& group, const absl::Status& why, Outbox& outbox);
  // The same with a given mark, whose step is ASKS. The group need not be open.
  absl::Status Quarantine(const pb::GroupRebuild& mark);
  // As ReplicaNode::Place. NodeGroups has the machine.
  absl::Status Place(const GroupPlacement& placement);
  // Requests that are due go to everybody.
  void Tick(Peers& peers);
  absl::Status OnReply(const pb::RaftMessage& reply);
  void OnReset(const GroupReset& reset);
  // Groups that were emptied, to be opened again between two turns of the loop, when nobody holds
  // the old ones any more.
  std::vector<GroupId> TakeEmptied();

  // After the log writer: waits for what is under way.
  void Stop();

 private:
  void Add(GroupId id);
  absl::Status Empty(const pb::GroupRebuild& mark, StateMachine* machine, Group* old);
  absl::Status End(pb::GroupRebuild mark);
  absl::Status Reached(RebuildStep step) const {
    return options_.rebuild_fault ? options_.rebuild_fault(step) : absl::OkStatus();
  }

  const ReplicaNodeOptions& options_;
  Identity* const identity_;
  LogStore* const store_;
  LogWriter* const writer_;
  NodeGroups* const groups_;
  Inbox* const inbox_;
  const Clock* const clock_;

  std::map<GroupId, std::unique_ptr<GroupRebuild>> rebuilds_;
  std::vector<GroupId> emptied_;

  std::atomic<bool> stopping_{false};
  // Made when needed. Two: a damaged log may concern all groups, and each is work for the disk.
  std::unique_ptr<WorkerPool> workers_;
};

}  // namespace openefs::replication
