#include "host/recovery/recover_node.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/file_systems/audit/pending_events.h"
#include "host/connection/command_audit.h"
#include "host/connection/role_security.h"
#include "proto/efs_keys.h"

namespace openefs {
namespace {

absl::StatusOr<metadata::OfflineRecovery> OpenStoppedNode(const RoleConfig& config,
                                                          const RootKeyPtr& root_key) {
  metadata::MetadataServiceOptions options;
  options.node_id = config.node_id;
  options.az = config.az;
  options.directory = config.data_dir;
  options.cluster_id = config.cluster_id;
  options.root_key = root_key;
  for (const auto& node : config.metadata_nodes) {
    if (node.id == config.node_id) options.address = node.address;
  }
  return metadata::OfflineRecovery::Open(options, SystemClock::Get());
}

absl::StatusOr<std::map<GroupId, PeerReplicas>> SurveyPeers(const RoleConfig& config,
                                                            const replication::Identity& identity) {
  OPENEFS_ASSIGN_OR_RETURN(const calls::SecurityPtr security, BorrowRoleSecurity(config));
  std::map<NodeId, std::string> addresses;
  for (const auto& [node, member] : identity.members()) {
    if (!member.removed()) addresses[node] = member.address();
  }
  for (const auto& node : config.metadata_nodes) {
    if (addresses.contains(node.id)) addresses[node.id] = node.address;
  }
  control::MetadataNodes peers(addresses, security);
  peers.Refresh();
  return CollectPeerReplicas(peers.nodes(), config.cluster_id);
}

std::vector<GroupPlan> ReviewGroups(const metadata::OfflineRecovery& node,
                                    std::map<GroupId, PeerReplicas> peers,
                                    const LocalRepair& repair, const RecoverOptions& options) {
  const std::vector<GroupId> hosted = node.Groups();
  std::vector<GroupPlan> plans;
  for (const GroupId group : options.groups.empty() ? hosted : options.groups) {
    if (std::ranges::count(plans, group, &GroupPlan::group) > 0) continue;
    GroupFacts facts{.group = group,
                     .self = node.identity().node_id(),
                     .peers = std::move(peers[group]),
                     .is_repaired = repair.to_recover.contains(group)};
    if (std::ranges::count(hosted, group) == 0) {
      facts.own = absl::NotFoundError("this node has no replica of it");
    } else if (FindLeader(facts.peers) == 0) {
      facts.own = node.Inspect(group);  // reads the whole store
    }
    plans.push_back(PlanGroup(std::move(facts), options.repair.force));
    options.show_group(plans.back());
  }
  return plans;
}

StoppedNodeFacts DescribeNode(const metadata::OfflineRecovery& node, const PeerReplicas& of_system,
                              const std::vector<GroupPlan>& groups, const LocalRepair& repair) {
  StoppedNodeFacts facts{.was_repaired = repair.was_needed,
                         .is_pod = FindHelmRelease().has_value()};
  for (const auto& [id, member] : node.identity().members()) {
    if (!member.removed()) facts.members.insert(id);
  }
  for (const auto& [id, peer] : of_system) facts.answering.insert(id);
  if (std::ranges::none_of(groups, [](const GroupPlan& group) { return group.own.has_value(); })) {
    const absl::StatusOr<metadata::SurvivingReplica> system = node.Inspect(kSystemGroup);
    facts.is_empty = system.ok() && system->last_index == 0;
  }
  return facts;
}

absl::Status RecoverGroups(metadata::OfflineRecovery& node, const std::vector<GroupId>& groups,
                           Remarks& remarks) {
  for (const GroupId group : groups) {
    OPENEFS_RETURN_IF_ERROR(node.Recover(group));
    remarks.Say(absl::StrCat("group ", group, " is recovered"));
  }
  if (std::ranges::count(groups, kSystemGroup) > 0)
    remarks.Say("If you upload user groups, upload them again: removed memberships may be back.");
  return absl::OkStatus();
}

// The audit log may be in a group that has no quorum, so the event waits for the node to start.
absl::Status RecoverAndAudit(metadata::OfflineRecovery& node, const RoleConfig& config,
                             const std::vector<GroupId>& groups, bool force, Remarks& remarks) {
  control::AuditRecord record = NewHostAuditRecord(efs_keys::kUsualAccount);
  record.name = "cluster recover";
  record.parameters = {
      {"node", config.node_id},
      {"groups", absl::StrJoin(groups, " ")},
      {"force", force},
      {"startedAt", absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone())}};
  control::SavePendingAuditEvent(config.data_dir, record).IgnoreError();
  absl::Status recovered = RecoverGroups(node, groups, remarks);
  record.stage = pb::AuditEvent::FINISHED;
  record.response["exitCode"] = recovered.ok() ? 0 : 1;
  if (!recovered.ok()) record.error_code = "CommandFailed";
  if (!control::SavePendingAuditEvent(config.data_dir, record).ok())
    remarks.Note("warning: the audit log may lack this command or its result");
  return recovered;
}

void AnnounceRecovery(NodeId self, const std::vector<GroupId>& groups, Remarks& remarks) {
  remarks.Say("");
  remarks.Say(absl::StrCat("Node ", self, " becomes the only voter of group",
                           groups.size() == 1 ? " " : "s ", absl::StrJoin(groups, ", "),
                           ". Every other replica is ERASED and rebuilt"));
  remarks.Say(
      "when it reaches this node. If a node that does not answer can be started, do that instead.");
}

absl::StatusOr<RecoveredNode> RecoverAmongPeers(metadata::OfflineRecovery& node,
                                                const RoleConfig& config, const LocalRepair& repair,
                                                const RecoverOptions& options, Remarks& remarks) {
  const bool force = options.repair.force;
  OPENEFS_ASSIGN_OR_RETURN(auto peers, SurveyPeers(config, node.identity()));
  const std::vector<GroupPlan> groups = ReviewGroups(node, peers, repair, options);
  OPENEFS_ASSIGN_OR_RETURN(
      const RecoveryPlan plan,
      PlanRecovery(DescribeNode(node, peers[kSystemGroup], groups, repair), groups, force));
  if (!plan.groups.empty()) AnnounceRecovery(config.node_id, plan.groups, remarks);
  if (options.repair.dry_run) return RecoveredNode();
  if (plan.needs_confirmation) OPENEFS_RETURN_IF_ERROR(options.repair.confirm());
  if (!plan.groups.empty() || plan.left_to_peers.empty())
    OPENEFS_RETURN_IF_ERROR(RecoverAndAudit(node, config, plan.groups, force, remarks));
  RecoveredNode recovered{plan.next};
  for (const auto& [peer, of_peer] : plan.left_to_peers) {
    const pb::ReplicaMember* const member = node.identity().Find(peer);
    recovered.left_to_hosts.emplace_back(HostIn(member == nullptr ? "" : member->address()),
                                         of_peer);
  }
  return recovered;
}

}  // namespace

absl::StatusOr<RecoveredNode> RecoverNode(const RoleConfig& config, const RecoverOptions& options,
                                          Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, LoadRootKey(config.root_key_file));
  OPENEFS_RETURN_IF_ERROR(BecomeOwnerOfNode(config, !options.repair.dry_run));
  OPENEFS_ASSIGN_OR_RETURN(const LocalRepair repair,
                           RepairLocalNode(config, root_key, options.repair, remarks));
  if (repair.was_needed && options.repair.dry_run) return RecoveredNode();
  OPENEFS_ASSIGN_OR_RETURN(metadata::OfflineRecovery node, OpenStoppedNode(config, root_key));
  if (!repair.was_needed || repair.has_peers)
    return RecoverAmongPeers(node, config, repair, options, remarks);
  // No other node has a replica to compare with or to erase.
  OPENEFS_RETURN_IF_ERROR(RecoverAndAudit(
      node, config, {repair.to_recover.begin(), repair.to_recover.end()}, false, remarks));
  return RecoveredNode{AfterRecovery::kRestartHost};
}

}  // namespace openefs
