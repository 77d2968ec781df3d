// The choice of a replica, against the histories of a model of Raft that knows what was committed.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/random.h"
#include "host/recovery/replica_choice.h"
#include "tests/common/seeds.h"

namespace openefs {
namespace {

// The voters, and one observer behind them. Messages are late or lost, so deposed leaders go on.
class RaftModel {
 public:
  explicit RaftModel(int seed)
      : random_(seed), voters_(Below(2) == 0 ? 3 : 5), nodes_(voters_ + 1) {
    for (size_t steps = Below(80); steps > 0; --steps) {
      ++now_ms_;
      const size_t action = Below(8);
      if (action == 0) Campaign(nodes_[Below(voters_)]);
      for (Node& node : nodes_) {
        if (node.leads && action > 0 && action < 3) node.log.emplace_back(node.term, now_ms_);
        if (node.leads && action >= 3) Replicate(node, nodes_[Below(nodes_.size())]);
      }
    }
  }

  size_t voters() const { return voters_; }

  // Some nodes are lost, some quarantined, and some of those have only their stores left.
  PeerReplicas Survive() {
    PeerReplicas survivors;
    for (NodeId id = 1; id <= nodes_.size(); ++id) {
      Node& node = nodes_[id - 1];
      const size_t fate = Below(8);
      if (fate == 0) node.log.resize(node.commit);
      if (fate > 5 || node.log.empty()) continue;
      ReplicaFacts& replica = survivors[id];
      for (NodeId voter = 1; voter <= voters_; ++voter) replica.members.voters.push_back(voter);
      replica.last_index = node.log.size();
      replica.last_term = fate == 0 ? 0 : node.log.back().first;
      replica.commit_index = node.commit;
      replica.last_change_ms = node.commit == 0 ? 0 : node.log[node.commit - 1].second;
      replica.can_vote = fate > 1;
      if (!replica.can_vote) replica.defect = "quarantined";
    }
    return survivors;
  }

  // How many of the entries that were ever committed the node has.
  size_t CommittedOn(NodeId id) const {
    return std::ranges::mismatch(committed_, nodes_[id - 1].log).in1 - committed_.begin();
  }

  // The same, up to the last entry that was committed by the leader that wrote it. Of others, a
  // minority cannot always tell which one was committed.
  size_t CommittedByAuthorOn(NodeId id) const {
    size_t count = CommittedOn(id);
    while (count > 0 && !committed_by_author_.contains(count)) --count;
    return count;
  }

 private:
  using Entries = std::vector<std::pair<uint64_t, int64_t>>;  // term and time
  struct Node {
    uint64_t term = 0;
    bool leads = false;
    Entries log;
    size_t commit = 0;
    std::map<const Node*, size_t> matches;  // of a leader
  };

  size_t Below(size_t limit) { return random_.Next64() % limit; }

  void Campaign(Node& candidate) {
    const auto end_of = [](const Node& node) {
      return std::pair(node.log.empty() ? 0 : node.log.back().first, node.log.size());
    };
    candidate.term = ++newest_term_;
    candidate.leads = false;
    size_t votes = 1;
    for (size_t i = 0; i < voters_; ++i) {
      Node& voter = nodes_[i];
      if (&voter == &candidate || Below(3) == 0) continue;
      voter.term = candidate.term;
      voter.leads = false;
      if (end_of(voter) <= end_of(candidate)) ++votes;
    }
    if (2 * votes <= voters_) return;
    candidate.leads = true;
    candidate.matches.clear();
    candidate.log.emplace_back(candidate.term, now_ms_);
  }

  void Replicate(Node& leader, Node& follower) {
    if (&leader == &follower || follower.term > leader.term) return;
    follower.term = leader.term;
    follower.leads = false;
    const size_t common = std::ranges::mismatch(leader.log, follower.log).in1 - leader.log.begin();
    const size_t end = std::min(leader.log.size(), common + Below(6));
    if (end > common) follower.log.assign(leader.log.data(), leader.log.data() + end);
    follower.commit = std::max(follower.commit, std::min(leader.commit, end));
    leader.matches[&follower] = end;
    leader.matches[&leader] = leader.log.size();
    std::vector<size_t> matches;
    for (size_t i = 0; i < voters_; ++i) matches.push_back(leader.matches[&nodes_[i]]);
    std::ranges::sort(matches);
    const size_t held = matches[voters_ / 2];
    if (held <= leader.commit || leader.log[held - 1].first != leader.term) return;
    while (leader.commit < held) {
      if (leader.log[leader.commit++].first == leader.term)
        committed_by_author_.insert(leader.commit);
    }
    if (held > committed_.size()) committed_.assign(leader.log.data(), leader.log.data() + held);
  }

  SeededRandom random_;
  const size_t voters_;
  std::vector<Node> nodes_;
  Entries committed_;
  std::set<size_t> committed_by_author_;  // indexes
  uint64_t newest_term_ = 0;
  int64_t now_ms_ = 0;
};

ReplicaChoice ChooseOn(NodeId self, PeerReplicas survivors) {
  const ReplicaFacts own = survivors.extract(self).mapped();
  return ChooseReplica(self, own, survivors);
}

void CheckChoiceOn(NodeId self, const PeerReplicas& survivors, const RaftModel& model) {
  const ReplicaChoice choice = ChooseOn(self, survivors);
  const auto is_intact = [&](NodeId node) { return survivors.at(node).defect.empty(); };
  const NodeId chosen = choice.better == 0 ? self : choice.better;
  size_t votes = 0;
  for (const auto& [node, replica] : survivors) {
    CAPTURE(self, chosen, node);
    if (node <= model.voters() && replica.can_vote) ++votes;
    if (model.CommittedOn(node) > model.CommittedOn(self))
      REQUIRE(std::ranges::count(choice.ahead, node) == 1);
    if (is_intact(node) && is_intact(chosen) && is_intact(self))
      REQUIRE(model.CommittedByAuthorOn(node) <= model.CommittedOn(chosen));
  }
  REQUIRE(choice.has_quorum == (2 * votes > model.voters()));
  if (model.CommittedOn(self) > model.CommittedOn(chosen)) REQUIRE(choice.better_may_lack_changes);
  // The operator is not sent on from there.
  if (is_intact(self)) REQUIRE(ChooseOn(chosen, survivors).better == 0);
}

TEST_CASE("replica choice: what was committed is in the chosen replica, or is named as lost") {
  int misleading_lengths = 0;
  for (const int seed : SeedsToRun(1, 3'000)) {
    CAPTURE(seed);
    RaftModel model(seed);
    const PeerReplicas survivors = model.Survive();
    for (const auto& [self, own] : survivors) {
      CheckChoiceOn(self, survivors, model);
      for (const auto& [node, peer] : survivors) {
        if (own.last_index >= peer.last_index && model.CommittedOn(self) < model.CommittedOn(node))
          ++misleading_lengths;
      }
    }
  }
  // The model must reach the histories in which the longest log is the wrong one.
  if (SeedsToRun(1, 3'000).size() >= 3'000) CHECK(misleading_lengths > 20);
}

}  // namespace
}  // namespace openefs
