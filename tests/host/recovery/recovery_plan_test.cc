#include "host/recovery/recovery_plan.h"

#include <catch2/catch.hpp>

#include "metadata/rules.h"

namespace openefs {
namespace {

using Catch::Matchers::Contains;
using Groups = std::vector<GroupId>;

pb::MetadataNodeStatus StatusWithOneGroup() {
  pb::MetadataNodeStatus status;
  status.set_formed(true);
  status.set_cluster_id("ours");
  status.set_max_rules(metadata::kNewestRules);
  pb::MetadataNodeStatus::Group& group = *status.add_groups();
  group.set_group(1);
  group.set_rules(1);  // a store that was never finalized is compared too
  group.set_term(7);
  group.set_last_term(6);
  group.set_last_index(12);
  group.set_commit_index(11);
  group.set_applied_index(10);
  group.set_time_ms(1'000);
  for (const NodeId node : {1, 2, 3}) group.add_voters(node);
  return status;
}

ReplicaFacts Collected(const pb::MetadataNodeStatus& status) {
  return CollectPeerReplicas({{2, status}}, "ours").value().at(1).at(2);
}

// On node 1 of five voters, beside the peers with these last indexes.
GroupFacts GroupOfFive(GroupId group, uint64_t own_index, const std::map<NodeId, uint64_t>& peers) {
  const replication::raft::Configuration members{.voters = {1, 2, 3, 4, 5}};
  GroupFacts facts{group, 1,
                   metadata::SurvivingReplica{members, own_index, 3, own_index, 1'000, ""}};
  for (const auto& [node, index] : peers) facts.peers[node] = {members, index, 3, index, 1'000, ""};
  return facts;
}

// Node 1 was the sole voter and is repaired from its mirror, which ends at entry 100.
GroupFacts GroupWithStandby(GroupId group, uint64_t committed_on_standby) {
  GroupFacts facts = GroupOfFive(group, 100, {{2, committed_on_standby}});
  facts.own->members = facts.peers[2].members = {.voters = {1}, .learners = {2}};
  facts.own->last_term = 0;
  facts.own->quarantine = "it was repaired";
  facts.peers[2].is_standby = true;
  facts.is_repaired = true;
  return facts;
}

StoppedNodeFacts RepairedNode() { return {.members = {2}, .answering = {2}, .was_repaired = true}; }

absl::StatusOr<RecoveryPlan> PlanAll(const StoppedNodeFacts& node,
                                     const std::vector<GroupFacts>& groups, bool force = false) {
  std::vector<GroupPlan> plans;
  plans.reserve(groups.size());
  for (const GroupFacts& group : groups) plans.push_back(PlanGroup(group, force));
  return PlanRecovery(node, plans, force);
}

TEST_CASE("recovery plan: only formed nodes of this cluster count") {
  pb::MetadataNodeStatus stranger = StatusWithOneGroup();
  stranger.set_cluster_id("theirs");
  stranger.set_max_rules(1);
  pb::MetadataNodeStatus unformed = StatusWithOneGroup();
  unformed.set_formed(false);
  const auto groups =
      CollectPeerReplicas({{2, stranger}, {3, unformed}, {4, StatusWithOneGroup()}}, "ours");
  REQUIRE(groups.ok());
  CHECK(groups->at(1).size() == 1);
  CHECK(groups->at(1).contains(4));
}

TEST_CASE("recovery plan: a peer of an older release is refused") {
  pb::MetadataNodeStatus old = StatusWithOneGroup();
  old.set_max_rules(metadata::kNewestRules - 1);
  CHECK(absl::IsFailedPrecondition(CollectPeerReplicas({{2, old}}, "ours").status()));
}

TEST_CASE("recovery plan: a peer's status says where it stands and whether it votes") {
  pb::MetadataNodeStatus status = StatusWithOneGroup();
  pb::MetadataNodeStatus::Group& group = *status.mutable_groups(0);
  SECTION("intact") {
    const ReplicaFacts replica = Collected(status);
    CHECK(std::pair(replica.last_index, replica.commit_index) == std::pair(12UL, 11UL));
    CHECK(replica.last_term == 6);
    CHECK((replica.can_vote && replica.defect.empty() && !replica.is_standby));
  }
  SECTION("a standby, and an observer") {
    group.add_learners(4);
    group.add_standbys(2);
    group.add_observers(5);
    CHECK(Collected(status).is_standby);
    CHECK(Collected(status).members.learners == std::vector<NodeId>{4, 5});
  }
  SECTION("quarantined, with its log set aside") {
    group.set_rebuild("its log is damaged");
    group.set_last_index(0);
    group.set_commit_index(0);
    const ReplicaFacts replica = Collected(status);
    CHECK(std::pair(replica.last_index, replica.last_term) == std::pair(10UL, 0UL));
    CHECK((!replica.can_vote && replica.defect == "its log is damaged"));
  }
  SECTION("with a store that could not be recovered") {
    group.set_damage("a bad block");
    CHECK((Collected(status).can_vote && Collected(status).defect == "a bad block"));
  }
  SECTION("on a node that has failed") {
    status.set_failure("its log cannot be written");
    CHECK_FALSE(Collected(status).can_vote);
  }
}

TEST_CASE("recovery plan: not even --force takes a group that is led, damaged, empty or absent") {
  GroupFacts facts = GroupOfFive(1, 10, {{2, 5}});
  const auto why = [&facts] { return PlanGroup(facts, /*force=*/true).why_skipped; };
  CHECK(why().empty());
  facts.own->last_index = 0;
  CHECK(why() == "this node's replica is empty");
  facts.own = absl::DataLossError("a bad block");
  CHECK_THAT(why(), Contains("a bad block") && Contains("--salvage"));
  facts.own = absl::UnknownError("");
  CHECK_FALSE(why().empty());
  facts.peers[2].is_leader = true;
  CHECK(why() == "node 2 leads it");
  facts.own = GroupFacts().own;
  CHECK(why() == "node 2 leads it");
  facts.own = absl::NotFoundError("none");
  CHECK(why() == "none");
}

TEST_CASE("recovery plan: --force overrides a quorum and a better replica, and names the loss") {
  const GroupFacts behind = GroupOfFive(1, 10, {{2, 11}});
  CHECK(PlanGroup(behind, false).why_skipped ==
        "node 2 has a better replica, so run this command there (--force overrides this)");
  const GroupFacts with_quorum = GroupOfFive(1, 10, {{2, 11}, {3, 9}});
  CHECK_THAT(PlanGroup(with_quorum, false).why_skipped, Contains("has a quorum"));
  for (const GroupFacts& facts : {behind, with_quorum}) {
    CHECK(PlanGroup(facts, true).why_skipped.empty());
    CHECK(PlanGroup(facts, true).choice.ahead == std::vector<NodeId>{2});
  }
}

TEST_CASE("recovery plan: after an interruption it does not simply send to an older replica") {
  GroupFacts facts = GroupOfFive(1, 10, {{2, 5}});
  facts.own->quarantine = "`openefs cluster recover` was interrupted; run it again";
  CHECK_THAT(PlanGroup(facts, false).why_skipped, Contains("may have changes that it lacks"));
}

TEST_CASE("recovery plan: a deposed leader sends to the later term, and names its own tail") {
  GroupFacts facts = GroupOfFive(1, 15, {{2, 12}});
  facts.own->last_term = 2;
  CHECK_THAT(PlanGroup(facts, false).why_skipped,
             Contains("so run this command there, which may give up this one's last entries"));
}

TEST_CASE("recovery plan: members that do not answer are listed, also if only a peer knows them") {
  GroupFacts facts = GroupOfFive(1, 10, {{2, 10}});
  facts.peers[2].members.learners = {6};
  CHECK(PlanGroup(facts, false).silent == std::set<NodeId>{3, 4, 5, 6});
}

TEST_CASE("recovery plan: each group is recovered where its best replica is") {
  const auto plan = PlanAll(
      {.members = {2, 3, 4, 5}, .answering = {2, 3}},
      {GroupOfFive(0, 10, {{2, 9}}), GroupOfFive(1, 10, {{2, 11}}), GroupOfFive(2, 10, {{3, 10}})});
  REQUIRE(plan.ok());
  CHECK(plan->groups == Groups{0, 2});
  CHECK(plan->needs_confirmation);
  CHECK(plan->next == AfterRecovery::kReplaceLostNodes);
}

TEST_CASE("recovery plan: with nothing to recover it says what to do instead") {
  const auto refusal = [](const StoppedNodeFacts& node) {
    const absl::Status status = PlanAll(node, {GroupOfFive(0, 0, {})}).status();
    CHECK(absl::IsFailedPrecondition(status));
    return std::string(status.message());
  };
  CHECK(refusal({.members = {2}}) == "no group to recover on this node");
  CHECK(refusal({.is_pod = true}) == "no group to recover on this node");
  CHECK(refusal(RepairedNode()) == "no group to recover on this node");
  CHECK_THAT(refusal({}), Contains("systemctl start"));
  CHECK_THAT(refusal({.is_empty = true}), Contains("restore a backup"));
}

TEST_CASE("recovery plan: a repair is confirmed once, unless something is erased unseen") {
  std::vector<GroupFacts> groups = {GroupWithStandby(0, 100), GroupWithStandby(1, 100)};
  groups[1].peers[2].last_index = 103;
  const RecoveryPlan plan = PlanAll(RepairedNode(), groups).value();
  CHECK(plan.groups == Groups{0, 1});
  CHECK_FALSE(plan.needs_confirmation);
  CHECK(plan.next == AfterRecovery::kRestartHost);
  CHECK(PlanAll(RepairedNode(), groups, /*force=*/true)->needs_confirmation);
  CHECK(PlanAll({.members = {2}, .was_repaired = true}, groups)->needs_confirmation);
  groups[1].peers[2].defect = "a bad block";
  CHECK(PlanAll(RepairedNode(), groups)->needs_confirmation);
}

TEST_CASE("recovery plan: groups of which the mirror is stale are left to the standby") {
  const RecoveryPlan some =
      PlanAll(RepairedNode(), {GroupWithStandby(0, 100), GroupWithStandby(1, 101)}).value();
  CHECK(some.groups == Groups{0});
  CHECK(some.left_to_peers == std::map<NodeId, Groups>{{2, {1}}});
  CHECK(some.next == AfterRecovery::kRecoverOnPeers);
  const RecoveryPlan all = PlanAll(RepairedNode(), {GroupWithStandby(0, 101)}).value();
  CHECK(all.groups.empty());
  CHECK(all.next == AfterRecovery::kRecoverOnPeers);
}

TEST_CASE("recovery plan: a repair that has lost nothing is a success, also beside a standby") {
  GroupFacts restored = GroupWithStandby(1, 100);
  restored.own->quarantine.clear();
  restored.own->last_term = 3;
  restored.is_repaired = false;
  const absl::StatusOr<RecoveryPlan> plan = PlanAll(RepairedNode(), {restored});
  REQUIRE(plan.ok());
  CHECK((plan->groups.empty() && !plan->needs_confirmation));
  CHECK(plan->next == AfterRecovery::kRestartHost);
  restored.is_repaired = true;  // salvaged
  CHECK(PlanAll(RepairedNode(), {restored})->groups == Groups{1});
}

TEST_CASE("recovery plan: a replica that the repair has quarantined is no vote") {
  GroupFacts facts = GroupWithStandby(1, 100);
  facts.own->members = facts.peers[2].members = {.voters = {1, 2}};
  facts.peers[2].is_standby = false;
  CHECK(PlanGroup(facts, false).why_skipped.empty());
}

}  // namespace
}  // namespace openefs
