#include "host/recovery/replica_choice.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace openefs {
namespace {

// Between two logs this is Raft's election restriction: the later term wins over the longer log. A
// recovery begins a higher term than any election reaches, so the later recovery wins too.
bool IsFurther(const ReplicaFacts& one, const ReplicaFacts& other) {
  if (one.last_index == 0 || other.last_index == 0)
    return one.last_change_ms > other.last_change_ms;
  if (one.last_term == 0 || other.last_term == 0) return one.last_index > other.last_index;
  return std::pair(one.last_term, one.last_index) > std::pair(other.last_term, other.last_index);
}

// Whether `one` may have a committed entry that `other` lacks. Even the tail of an older term may
// be committed, by a later leader that reached only lost replicas (figure 8 of the Raft paper).
bool MayHaveMore(const ReplicaFacts& one, const ReplicaFacts& other) {
  return IsFurther(one, other) ||
         (one.last_term < other.last_term && one.last_index > other.commit_index);
}

bool IsIntact(const ReplicaFacts& replica) { return replica.defect.empty(); }

bool Outranks(const ReplicaFacts& one, const ReplicaFacts& other) {
  if (IsIntact(one) == IsIntact(other)) return IsFurther(one, other);
  // An intact replica that has not got the group's state yet replaces nothing.
  return IsIntact(one) && one.last_change_ms != 0;
}

// A standby gets a sole voter's entries before they are on that voter's disks, so it is usually
// ahead of a complete mirror. The mirror has fallen behind if it lacks a committed entry.
bool IsAheadOnlyByUncommitted(const ReplicaFacts& peer, NodeId self, const ReplicaFacts& own) {
  return peer.is_standby && peer.members.Voters() == std::vector{self} &&
         IsIntact(peer) == IsIntact(own) && peer.commit_index <= own.last_index;
}

// A candidate counts votes by its own configuration, and gets none from a replica that has more.
bool CanBeElected(NodeId node, const PeerReplicas& replicas) {
  const ReplicaFacts& candidate = replicas.at(node);
  const auto grants = [&](NodeId voter) {
    const auto found = replicas.find(voter);
    return found != replicas.end() && found->second.can_vote &&
           (voter == node || !IsFurther(found->second, candidate));
  };
  const auto has_majority = [&](const std::vector<NodeId>& voters) {
    return voters.empty() || 2 * std::ranges::count_if(voters, grants) > std::ssize(voters);
  };
  return candidate.can_vote && candidate.members.IsVoter(node) &&
         has_majority(candidate.members.voters) && has_majority(candidate.members.voters_outgoing);
}

bool HasQuorum(NodeId self, const ReplicaFacts& own, PeerReplicas replicas) {
  replicas[self] = own;
  return std::ranges::any_of(replicas,
                             [&](const auto& each) { return CanBeElected(each.first, replicas); });
}

}  // namespace

ReplicaChoice ChooseReplica(NodeId self, const ReplicaFacts& own, const PeerReplicas& peers) {
  ReplicaChoice choice;
  choice.has_quorum = HasQuorum(self, own, peers);
  for (const auto& [node, peer] : peers) {
    if (MayHaveMore(peer, own)) choice.ahead.push_back(node);
    if (!Outranks(peer, own) || IsAheadOnlyByUncommitted(peer, self, own)) continue;
    if (choice.better == 0 || Outranks(peer, peers.at(choice.better))) choice.better = node;
  }
  choice.better_may_lack_changes = choice.better != 0 && MayHaveMore(own, peers.at(choice.better));
  return choice;
}

}  // namespace openefs
