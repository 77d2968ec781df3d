// GroupQuiet: when a group goes quiet and what wakes it: quiet.h. In a turn of the loop only.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "replication/raft/raft.h"

namespace openefs::replication {

class GroupQuiet {
 public:
  GroupQuiet(GroupId group, const raft::Raft* core) : group_(group), core_(core) {}

  bool quiet() const { return quiet_; }

  // With every tick of a group that is awake. `idle`: nothing is outstanding that only time, or a
  // message lost and sent again, would carry on.
  void Tick(bool idle, const std::function<bool(NodeId)>& alive);
  void OnQuiet(const pb::RaftMessage& message, bool idle);
  void Wake();
  void Stop() { quiet_ = false; }

  // To other nodes' groups, past the core.
  std::vector<pb::RaftMessage> TakeMessages() { return std::exchange(to_say_, {}); }

 private:
  void Say(pb::RaftMessage::Type type, NodeId to);

  const GroupId group_;
  const raft::Raft* const core_;
  bool quiet_ = false;
  int idle_ticks_ = 0;
  std::vector<pb::RaftMessage> to_say_;
};

}  // namespace openefs::replication
