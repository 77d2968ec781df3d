// NodeSnapshots: the snapshots of all groups of a node: who may send, what came from peers, and
// what a crash left on disk. In a turn of the loop, but for Start and Stop.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "replication/log/log_store.h"
#include "replication/node/multiraft/node_groups.h"
#include "replication/node/multiraft/node_members.h"
#include "replication/node/peers/peers.h"
#include "replication/node/snapshot/snapshot_receiver.h"
#include "replication/node/snapshot/snapshot_sender.h"

namespace openefs::replication {

class NodeSnapshots {
 public:
  // Carries out the intent to install that a crash left, and removes what is of no use. Before the
  // group's log is loaded.
  static absl::Status Recover(GroupId group, const std::string& log_directory,
                              StateMachine* machine, LogStore* store);

  // All of it outlives this.
  NodeSnapshots(const ReplicaNodeOptions& options, NodeGroups* groups, const NodeMembers* members,
                const Peers* peers, Transport* transport, Inbox* inbox, const Clock* clock);

  void Start() { receiver_.Start(); }
  void Stop();

  void OnArrival(SnapshotArrival arrival);
  void OnNews(const SnapshotNews& news);
  // What was received for the group will not be installed.
  void Release(GroupId group) { receiver_.Release(group); }

  void Tick();
  // After the groups have processed their input: sends what they want as soon as it can.
  void Serve();

 private:
  using Key = std::pair<GroupId, NodeId>;
  void OnCheckpoint(const SnapshotNews& news, Group* group);
  void UpdateQuorum(const SnapshotJob& job) const;
  uint64_t ReplaceableBytes(const pb::SnapshotRequest& request) const;

  const ReplicaNodeOptions& options_;
  const Peers* const peers_;
  NodeGroups* const groups_;
  const NodeMembers* const members_;
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  std::deque<Key> waiting_;  // bounded: one for each follower of each group
  // At most kSnapshotsAtOnce; unset until the checkpoint is made.
  std::map<Key, std::optional<SnapshotJob>> sending_;
};

}  // namespace openefs::replication
