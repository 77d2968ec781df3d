// `openefs cluster recover`: revives metadata groups without a quorum from this host's replicas,
// after mending those if they are damaged.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "host/recovery/local_repair.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/file_systems/audit/pending_events.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/command_audit.h"
#include "host/connection/role_security.h"
#include "host/setup/host_mirror.h"
#include "metadata/mirror/node_files.h"
#include "metadata/rules.h"
#include "metadata/service/offline_recovery.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

struct RecoverOptions {
  std::string config;
  std::vector<GroupId> groups;
  bool dry_run = false;
  bool force = false;
  bool yes = false;
  bool salvage = false;
};

// The replicas of one group on the nodes that answer.
using PeerReplicas = std::map<NodeId, pb::MetadataNodeStatus::Group>;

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
  const absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(config);
  if (!security.ok()) return security.status();
  std::map<NodeId, std::string> addresses;
  for (const auto& [node, member] : identity.members()) {
    if (!member.removed()) addresses[node] = member.address();
  }
  for (const auto& node : config.metadata_nodes) {
    if (addresses.contains(node.id)) addresses[node.id] = node.address;
  }
  control::MetadataNodes peers(addresses, *security);
  peers.Refresh();
  std::map<GroupId, PeerReplicas> groups;
  for (const auto& [node, status] : peers.nodes()) {
    if (!status.formed() || status.cluster_id() != config.cluster_id) continue;
    if (status.max_rules() < metadata::kNewestRules) {
      return absl::FailedPreconditionError(absl::StrCat(
          "metadata node ", node, " runs an older release and cannot be fenced; upgrade it first"));
    }
    for (const auto& group : status.groups()) groups[group.group()][node] = group;
  }
  return groups;
}

std::string ChangeTimeText(int64_t ms) {
  if (ms == 0) return "-";
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

void PrintReplicaChoice(NodeId self, const metadata::SurvivingReplica& own,
                        const PeerReplicas& peers) {
  Table table({"  NODE", "LAST ENTRY", "LAST CHANGE", "STATE"});
  table.Add({absl::StrCat("  ", self, " (this)"), absl::StrCat(own.last_index),
             ChangeTimeText(own.last_change_ms),
             own.quarantine.empty() ? "intact" : own.quarantine});
  for (const auto& [node, peer] : peers) {
    table.Add({absl::StrCat("  ", node),
               peer.last_index() == 0 ? "-" : absl::StrCat(peer.last_index()),
               ChangeTimeText(peer.time_ms()), peer.rebuild().empty() ? "up" : peer.rebuild()});
  }
  for (const NodeId node : own.members.Members()) {
    if (node == self || peers.contains(node)) continue;
    table.Add({absl::StrCat("  ", node), "?", "?", "does not answer"});
  }
  table.Print();
}

bool IsUsable(const pb::MetadataNodeStatus::Group& peer) {
  return peer.rebuild().empty() && peer.term() != 0;
}

bool HasQuorumOnceStarted(NodeId self, const metadata::SurvivingReplica& own,
                          const PeerReplicas& peers) {
  const auto usable = [&](NodeId node) {
    return node == self ? own.quarantine.empty() : peers.contains(node) && IsUsable(peers.at(node));
  };
  const auto has_quorum = [&](const std::vector<NodeId>& voters) {
    return voters.empty() || 2 * absl::c_count_if(voters, usable) > std::ssize(voters);
  };
  return has_quorum(own.members.voters) && has_quorum(own.members.voters_outgoing);
}

// A standby gets a sole voter's entries before they are on that voter's disks. Only those that it
// knows to be committed were acknowledged.
bool IsNewer(NodeId node, const pb::MetadataNodeStatus::Group& peer,
             const metadata::SurvivingReplica& own) {
  if (absl::c_linear_search(peer.standbys(), node) && peer.voters_outgoing().empty())
    return std::max(peer.commit_index(), peer.applied_index()) > own.last_index;
  return peer.last_index() > own.last_index || peer.time_ms() > own.last_change_ms;
}

// 0: no peer has a better replica than `own`.
NodeId FindBetterReplica(const metadata::SurvivingReplica& own, const PeerReplicas& peers) {
  for (const auto& [node, peer] : peers) {
    if (peer.time_ms() == 0) continue;
    if (IsUsable(peer) == own.quarantine.empty() ? IsNewer(node, peer, own) : IsUsable(peer))
      return node;
  }
  return 0;
}

struct Review {
  bool force = false;
  bool is_repaired = false;  // just now, so it cannot go on as it is
  NodeId better = 0;         // the result: the node that should recover the group
};

// Prints the group's replicas and what recovery would lose. An error says why it is skipped.
absl::Status ReviewGroup(const metadata::OfflineRecovery& node, GroupId group,
                         const PeerReplicas& peers, Review& review) {
  if (!absl::c_linear_search(node.Groups(), group)) {
    return absl::NotFoundError("this node has no replica of it");
  }
  for (const auto& [id, peer] : peers) {
    if (peer.is_leader()) return absl::AbortedError(absl::StrCat("node ", id, " leads it"));
  }
  absl::StatusOr<metadata::SurvivingReplica> own = node.Inspect(group);
  if (absl::IsDataLoss(own.status())) {
    return absl::DataLossError(
        absl::StrCat(own.status().message(), ". If no node has an intact replica, add --salvage"));
  }
  if (!own.ok()) return own.status();
  if (own->last_index == 0) return absl::NotFoundError("this node's replica is empty");
  const NodeId self = node.identity().node_id();
  const bool needs_no_other = own->members.Voters() == std::vector{self} || peers.empty();
  if (review.is_repaired) own->quarantine.clear();
  PrintReplicaChoice(self, *own, peers);
  std::string objection;
  if (HasQuorumOnceStarted(self, *own, peers) && !(review.is_repaired && needs_no_other)) {
    objection = "the group has a quorum once this node is started";
  } else if (const NodeId better = FindBetterReplica(*own, peers); better != 0) {
    objection = absl::StrCat("node ", better, " has a better replica, so run this command there");
    review.better = better;
  }
  if (!objection.empty() && !review.force)
    return absl::AbortedError(objection + " (--force overrides this)");
  std::printf("  may be lost: changes to %s after %s, and any that only other replicas have\n",
              group == kSystemGroup ? "file systems, keys, policies and nodes" : "files",
              ChangeTimeText(own->last_change_ms).c_str());
  return absl::OkStatus();
}

bool IsEmptyNode(const metadata::OfflineRecovery& node) {
  const absl::StatusOr<metadata::SurvivingReplica> system = node.Inspect(kSystemGroup);
  return system.ok() && system->last_index == 0;
}

absl::Status RecoverGroups(metadata::OfflineRecovery& node, const std::vector<GroupId>& groups) {
  for (const GroupId group : groups) {
    if (absl::Status done = node.Recover(group); !done.ok()) return done;
    std::printf("group %u is recovered\n", group);
  }
  if (absl::c_linear_search(groups, kSystemGroup))
    std::puts("If you upload user groups, upload them again: removed memberships may be back.");
  return absl::OkStatus();
}

void PrintStepsOfPod() {
  std::printf("Next: clear the value stopMetadataOf, and continue as in %s.\n", kPodRunbook);
}

void PrintStepsOfSingleHost(const RoleConfig& config) {
  if (FindHelmRelease()) return PrintStepsOfPod();
  // Until init has ended, no unit is enabled.
  if (!config.joins) std::puts("If `cluster init` has sent you here, first repeat that command.");
  std::puts(
      "Next:\n"
      "  1. Run `systemctl restart openefs.target`, and remount clients: they may cache lost "
      "changes.\n"
      "  2. Run `openefs fsck --data --files`, which names the files that cannot be read.\n"
      "  3. Run `openefs cluster status`.");
}

void PrintStepsOfCluster() {
  if (FindHelmRelease()) return PrintStepsOfPod();
  std::puts(
      "Next:\n"
      "  1. Start this metadata node. Old members that are up rebuild from it.\n"
      "  2. For each lost node run `openefs cluster remove-replica`, then replace it\n"
      "     (docs/operators/recovery.md).\n"
      "  3. Restart front-ends and control nodes, and remount clients: they may cache lost "
      "changes.\n"
      "  4. Run `openefs fsck` and `openefs fsck --data`.\n"
      "  5. Run `openefs cluster status`. Replicas and backups may hold the lost changes, and "
      "keep\n"
      "     them until you decide (docs/operators/recovery.md).");
}

// The node is repaired, but a peer has more of some groups.
void PrintStepsOfBetterPeers(const replication::Identity& identity,
                             const std::map<NodeId, std::vector<GroupId>>& groups_by_peer) {
  std::puts("Next:");
  for (const auto& [peer, groups] : groups_by_peer) {
    const pb::ReplicaMember* const member = identity.Find(peer);
    SafePrintf(
        "  On %s, which has later changes, run `systemctl stop openefs-metadata && openefs cluster "
        "recover --group %s`\n  and then `systemctl restart openefs.target`.\n",
        HostIn(member == nullptr ? "" : member->address()), absl::StrJoin(groups, " --group "));
  }
  std::puts(
      "  On this host, then run `systemctl restart openefs.target`. This node gets those changes "
      "from there.");
}

// The audit log may be in a group that has no quorum, so the event waits for the node to start.
absl::Status RecoverAndAudit(metadata::OfflineRecovery& node, const RoleConfig& config,
                             const std::vector<GroupId>& groups, bool force) {
  control::AuditRecord record = NewHostAuditRecord(efs_keys::kUsualAccount);
  record.name = "cluster recover";
  record.parameters = {
      {"node", config.node_id},
      {"groups", absl::StrJoin(groups, " ")},
      {"force", force},
      {"startedAt", absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone())}};
  control::SavePendingAuditEvent(config.data_dir, record).IgnoreError();
  absl::Status recovered = RecoverGroups(node, groups);
  record.stage = pb::AuditEvent::FINISHED;
  record.response["exitCode"] = recovered.ok() ? 0 : 1;
  if (!recovered.ok()) record.error_code = "CommandFailed";
  if (!control::SavePendingAuditEvent(config.data_dir, record).ok())
    std::fputs("warning: the audit log may lack this command or its result\n", stderr);
  return recovered;
}

// No other node has a replica to compare with or to erase.
absl::Status RecoverSingleHost(metadata::OfflineRecovery& node, const RoleConfig& config,
                               const std::set<GroupId>& groups) {
  OPENEFS_RETURN_IF_ERROR(RecoverAndAudit(node, config, {groups.begin(), groups.end()}, false));
  PrintStepsOfSingleHost(config);
  return absl::OkStatus();
}

absl::Status RunRecover(const RecoverOptions& options) {
  const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kMetadata, options.config);
  if (!config.ok()) return config.status();
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, LoadRootKey(config->root_key_file));
  OPENEFS_RETURN_IF_ERROR(BecomeOwnerOfNode(*config, !options.dry_run));
  OPENEFS_ASSIGN_OR_RETURN(
      const LocalRepair repair,
      RepairLocalNode(*config, root_key,
                      {options.salvage, options.dry_run, options.yes, options.force}));
  if (repair.was_needed && options.dry_run) return absl::OkStatus();
  auto node = OpenStoppedNode(*config, root_key);
  if (!node.ok()) return node.status();
  if (repair.was_needed && !repair.has_peers)
    return RecoverSingleHost(*node, *config, repair.to_recover);
  auto peers = SurveyPeers(*config, node->identity());
  if (!peers.ok()) return peers.status();
  std::vector<GroupId> chosen;
  std::map<NodeId, std::vector<GroupId>> left_to_peers;
  for (const GroupId group : options.groups.empty() ? node->Groups() : options.groups) {
    if (absl::c_linear_search(chosen, group)) continue;
    std::printf("group %u%s\n", group, group == kSystemGroup ? " (system)" : "");
    Review review{.force = options.force, .is_repaired = repair.to_recover.contains(group)};
    const absl::Status fit = ReviewGroup(*node, group, (*peers)[group], review);
    if (fit.ok()) {
      chosen.push_back(group);
    } else {
      SafePrintf("  skipped: %s\n", std::string(fit.message()));
      if (review.is_repaired && review.better != 0) left_to_peers[review.better].push_back(group);
    }
    std::fflush(stdout);
  }
  if (chosen.empty() && !left_to_peers.empty()) {
    PrintStepsOfBetterPeers(node->identity(), left_to_peers);
    return absl::OkStatus();
  }
  if (chosen.empty() && IsEmptyNode(*node)) {
    return absl::FailedPreconditionError(
        "neither this node nor a mirror has metadata: mount their disks. Unless other hosts have "
        "it, restore a backup on a new cluster (docs/operators/backups.md)");
  }
  if (chosen.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("no group to recover on this node",
                     repair.has_peers || FindHelmRelease()
                         ? ""
                         : "; start it with `systemctl start openefs-metadata`"));
  }
  std::printf(
      "\nNode %u becomes the only voter of group%s %s. Every other replica is ERASED and rebuilt\n"
      "when it reaches this node. If a node that does not answer can be started, do that "
      "instead.\n",
      config->node_id, chosen.size() == 1 ? "" : "s", absl::StrJoin(chosen, ", ").c_str());
  if (options.dry_run) return absl::OkStatus();
  // A repair has been confirmed, and nothing is erased unseen if every peer has answered.
  const PeerReplicas& answered = (*peers)[kSystemGroup];
  const bool is_settled =
      repair.was_needed && !options.force &&
      absl::c_all_of(node->identity().members(), [&answered](const auto& member) {
        return member.second.removed() || answered.contains(member.first);
      });
  if (!options.yes && !is_settled) OPENEFS_RETURN_IF_ERROR(ConfirmByTyping("recover"));
  OPENEFS_RETURN_IF_ERROR(RecoverAndAudit(*node, *config, chosen, options.force));
  if (!left_to_peers.empty()) {
    PrintStepsOfBetterPeers(node->identity(), left_to_peers);
  } else {
    repair.has_peers && !is_settled ? PrintStepsOfCluster() : PrintStepsOfSingleHost(*config);
  }
  return absl::OkStatus();
}

}  // namespace

void AddClusterRecoverCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RecoverOptions>();
  CLI::App* recover = cluster.add_subcommand(
      "recover",
      "Recover metadata that is damaged or has lost its quorum, from this host's stopped node");
  options->config = HostConfigDirectory() + "/metadata.yaml";
  if (metadata::FileExists(options->config + kStoppedSuffix)) options->config += kStoppedSuffix;
  recover->add_option("--config", options->config, "Configuration of the stopped metadata node")
      ->capture_default_str();
  recover->add_flag("--salvage", options->salvage,
                    "If no copy of a store is intact, keep what can be read and name the rest");
  recover->add_option("--group", options->groups, "Only these groups (default: all that need it)");
  recover->add_flag("--dry-run", options->dry_run, "Only show the replicas and what may be lost");
  recover->add_flag("--force", options->force,
                    "Use this replica even if a better one or a quorum seems to exist, or a "
                    "missing disk may have later changes");
  recover->add_flag("--yes", options->yes, "Do not ask for confirmation");
  recover->callback([options, exit_code] {
    SetLogLevel(LogLevel::kError);
    absl::Status status = RunRecover(*options);
    if (absl::IsAlreadyExists(status)) {
      status = absl::FailedPreconditionError(
          absl::StrCat(status.message(), "; stop this metadata node first"));
    }
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
