#include "host/recovery/recovery_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "metadata/rules.h"

namespace openefs {
namespace {

ReplicaFacts FactsOfPeer(NodeId node, const pb::MetadataNodeStatus& status,
                         const pb::MetadataNodeStatus::Group& group) {
  ReplicaFacts replica;
  replica.members.voters.assign(group.voters().begin(), group.voters().end());
  replica.members.voters_outgoing.assign(group.voters_outgoing().begin(),
                                         group.voters_outgoing().end());
  std::ranges::merge(group.learners(), group.observers(),
                     std::back_inserter(replica.members.learners));
  replica.last_index = std::max(group.last_index(), group.applied_index());
  if (group.last_index() >= group.applied_index()) replica.last_term = group.last_term();
  replica.commit_index = std::max(group.commit_index(), group.applied_index());
  replica.last_change_ms = group.time_ms();
  // A store that the scrubber has found damaged still votes, but cannot be recovered.
  replica.defect = group.rebuild().empty() ? group.damage() : group.rebuild();
  replica.can_vote = group.rebuild().empty() && group.term() != 0 && status.failure().empty();
  replica.is_leader = group.is_leader();
  replica.is_standby = std::ranges::count(group.standbys(), node) > 0;
  return replica;
}

// A repair quarantines the replica until it is recovered, which is no defect. A sole voter that was
// salvaged is not quarantined, but must not go on either.
ReplicaFacts FactsOfOwn(const GroupFacts& facts) {
  const metadata::SurvivingReplica& own = *facts.own;
  const bool is_sole_voter = own.members.Voters() == std::vector{facts.self};
  return {.members = own.members,
          .last_index = own.last_index,
          .last_term = own.last_term,
          .commit_index = own.commit_index,
          .last_change_ms = own.last_change_ms,
          .defect = facts.is_repaired ? "" : own.quarantine,
          .can_vote = own.quarantine.empty() && !(facts.is_repaired && is_sole_voter)};
}

// Empty: the replicas can be compared.
std::string WhyNotCompared(const GroupFacts& facts) {
  std::string error(facts.own.status().message());
  if (absl::IsNotFound(facts.own.status())) return error;
  if (const NodeId leader = FindLeader(facts.peers); leader != 0)
    return absl::StrCat("node ", leader, " leads it");
  if (absl::IsDataLoss(facts.own.status()))
    return error + ". If no node has an intact replica, add --salvage";
  if (!facts.own.ok()) return facts.own.status().message().empty() ? "it cannot be read" : error;
  return facts.own->last_index == 0 ? "this node's replica is empty" : "";
}

std::string ObjectionTo(const ReplicaChoice& choice, bool is_intact) {
  if (choice.has_quorum) return "the group has a quorum once this node is started";
  if (choice.better == 0) return "";
  const std::string better = absl::StrCat("node ", choice.better, " has a better replica, ");
  if (!choice.better_may_lack_changes) return better + "so run this command there";
  if (is_intact)
    return better + "so run this command there, which may give up this one's last entries";
  return better +
         "but this one may have changes that it lacks. To give those up, run this command there";
}

// This node's configuration may be older than a peer's.
std::set<NodeId> SilentMembers(const GroupPlan& plan) {
  const std::vector<NodeId> own = plan.own->members.Members();
  std::set<NodeId> silent(own.begin(), own.end());
  for (const auto& [node, peer] : plan.peers) {
    for (const NodeId member : peer.members.Members()) silent.insert(member);
  }
  std::erase_if(silent,
                [&](NodeId node) { return node == plan.self || plan.peers.contains(node); });
  return silent;
}

bool ServesOnceStarted(const GroupPlan& group) {
  return group.choice.has_quorum || FindLeader(group.peers) != 0;
}

// The confirmation of a repair covers a standby's uncommitted entries, but not these.
bool ErasesLaterEntries(const GroupPlan& group) {
  const auto has_defect = [&](NodeId node) { return !group.peers.at(node).defect.empty(); };
  return group.why_skipped.empty() && std::ranges::any_of(group.choice.ahead, has_defect);
}

absl::Status NothingToRecover(const StoppedNodeFacts& node) {
  if (node.is_empty) {
    return absl::FailedPreconditionError(
        "neither this node nor a mirror has metadata: mount their disks. Unless other hosts have "
        "it, restore a backup on a new cluster (docs/operators/backups.md)");
  }
  const bool is_single_host = node.members.empty() && !node.is_pod;
  return absl::FailedPreconditionError(
      absl::StrCat("no group to recover on this node",
                   is_single_host ? "; start it with `systemctl start openefs-metadata`" : ""));
}

}  // namespace

absl::StatusOr<std::map<GroupId, PeerReplicas>> CollectPeerReplicas(
    const std::map<NodeId, pb::MetadataNodeStatus>& answers, const std::string& cluster_id) {
  std::map<GroupId, PeerReplicas> groups;
  for (const auto& [node, status] : answers) {
    if (!status.formed() || status.cluster_id() != cluster_id) continue;
    if (status.max_rules() < metadata::kNewestRules) {
      return absl::FailedPreconditionError(
          absl::StrCat("metadata node ", node,
                       " runs an older release, so its replicas cannot be compared: install this "
                       "release there, and restart that node"));
    }
    for (const auto& group : status.groups())
      groups[group.group()][node] = FactsOfPeer(node, status, group);
  }
  return groups;
}

NodeId FindLeader(const PeerReplicas& peers) {
  for (const auto& [node, peer] : peers) {
    if (peer.is_leader) return node;
  }
  return 0;
}

GroupPlan PlanGroup(GroupFacts facts, bool force) {
  GroupPlan plan{.group = facts.group, .self = facts.self, .is_repaired = facts.is_repaired};
  plan.why_skipped = WhyNotCompared(facts);
  plan.peers = std::move(facts.peers);
  if (!plan.why_skipped.empty()) return plan;
  plan.own = FactsOfOwn(facts);
  plan.silent = SilentMembers(plan);
  plan.choice = ChooseReplica(plan.self, *plan.own, plan.peers);
  const std::string objection = ObjectionTo(plan.choice, plan.own->defect.empty());
  if (!objection.empty() && !force) plan.why_skipped = objection + " (--force overrides this)";
  return plan;
}

absl::StatusOr<RecoveryPlan> PlanRecovery(const StoppedNodeFacts& node,
                                          const std::vector<GroupPlan>& groups, bool force) {
  RecoveryPlan plan;
  for (const GroupPlan& group : groups) {
    if (group.why_skipped.empty()) {
      plan.groups.push_back(group.group);
    } else if (group.is_repaired && !group.choice.has_quorum && group.choice.better != 0) {
      plan.left_to_peers[group.choice.better].push_back(group.group);
    }
  }
  const bool repair_suffices = node.was_repaired && std::ranges::all_of(groups, ServesOnceStarted);
  if (plan.groups.empty() && plan.left_to_peers.empty() && !repair_suffices)
    return NothingToRecover(node);
  // A repair has been confirmed, and nothing is erased unseen if every peer has answered.
  const bool is_settled =
      node.was_repaired && !force && std::ranges::includes(node.answering, node.members);
  plan.needs_confirmation =
      !plan.groups.empty() && (!is_settled || std::ranges::any_of(groups, ErasesLaterEntries));
  if (!plan.left_to_peers.empty()) {
    plan.next = AfterRecovery::kRecoverOnPeers;
  } else if (plan.groups.empty() || node.members.empty() || is_settled) {
    plan.next = AfterRecovery::kRestartHost;
  } else {
    plan.next = AfterRecovery::kReplaceLostNodes;
  }
  return plan;
}

}  // namespace openefs
