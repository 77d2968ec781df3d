// NodeQuiet: what a node says of the quiet groups that it leads, and does about those that it
// follows: quiet.h. In a turn of the loop only.
#pragma once

#include <functional>
#include <map>

#include "replication/node/multiraft/node_groups.h"
#include "replication/node/peers/quiet.h"

namespace openefs::replication {

class NodeQuiet {
 public:
  explicit NodeQuiet(NodeGroups* groups) : groups_(groups) {}

  // What a sign of life to a peer says.
  const QuietVouch& VouchFor(NodeId peer);
  void OnSignOfLife(NodeId peer, const QuietVouch& said);
  // A peer has fallen silent, for so many ticks, or begun a new session.
  void OnPeerLost(NodeId peer, int silent_ticks);
  // A peer has come alive: it may have missed something.
  void OnPeerBack(NodeId peer);
  // Groups had something to do: what was counted is void.
  void OnChange();

 private:
  using Sums = std::map<NodeId, QuietVouch>;
  using Which = std::function<bool(const raft::Raft&)>;
  const QuietVouch& SumOf(Sums& sums, NodeId peer, const Which& which) const;
  void Wake(const Which& which);

  NodeGroups* const groups_;
  QuietCheck check_;
  Sums vouches_;   // until OnChange
  Sums expected_;  // the same
};

}  // namespace openefs::replication
