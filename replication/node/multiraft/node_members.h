// NodeMembers: what a node knows of the members of its groups that no group alone can see: who is
// alive and sound, whose id was used before, who belongs to none any more. In a turn of the loop
// only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "replication/node/multiraft/node_groups.h"
#include "replication/node/peers/peers.h"

namespace openefs::replication {

// The leader's answer to `member`, which asks to be rebuilt: a grant once it is a learner by a
// committed change. Nothing: it shall ask again. `spared`: whether the group can do without it.
std::optional<pb::RaftMessage> DemoteForRebuild(Group& group, const pb::RaftMessage& asked,
                                                pb::ReplicaMember member,
                                                const absl::Status& spared);

class NodeMembers {
 public:
  NodeMembers(const NodeGroups* groups, Peers* peers, const Clock* clock)
      : groups_(groups), peers_(peers), clock_(clock) {}

  // A group is open, or open again.
  void OnOpened(const Group& group);

  // Whether a change that an operator asks this leader for may begin.
  absl::Status Check(const Group& group, const MemberChange& change) const;
  // Whether the voters that are sound and up, without `node`, are a majority of `voters`.
  absl::Status CheckQuorumWithout(const Group& group, NodeId node, size_t voters) const;
  // On the leader: whether a quorum of other voters is sound, answers for this group and has
  // acknowledged the entry `index`.
  bool QuorumHasEntry(const Group& group, uint64_t index, NodeId without) const;

  // A member asks to be rebuilt (group_rebuild.h). The answer to it; nothing: it shall ask again.
  // `group` is null while this node's own replica is rebuilt.
  std::optional<pb::RaftMessage> OnRebuildAsked(const pb::RaftMessage& asked, Group* group);
  // Whether the node has asked lately, for any group.
  bool AsksForRebuild(NodeId node) const;

  // `complete`: all groups of this node are there, so that who is in none of them is in none.
  // Errors: as Peers::Record.
  absl::Status Note(const std::vector<ConfigurationChange>& changes, bool complete);

 private:
  struct Asked {
    uint64_t life = 0;  // as it will be
    int64_t at_ms = 0;
  };
  bool IsSound(const Group& group, NodeId voter) const;
  std::vector<const Group*> GroupsThatKnowPeers() const;
  std::vector<NodeId> TakeGone();

  const NodeGroups* const groups_;
  Peers* const peers_;
  const Clock* const clock_;

  std::map<GroupId, std::vector<NodeId>> committed_;   // members, as each group knew them last
  std::map<std::pair<GroupId, NodeId>, Asked> asked_;  // the last request to be rebuilt
};

}  // namespace openefs::replication
