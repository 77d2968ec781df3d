// `openefs cluster recover`: revives metadata groups without a quorum from this host's replicas.
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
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
#include "cli/connection/command_audit.h"
#include "cli/connection/role_security.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "control/audit/pending_events.h"
#include "control/nodes/metadata_nodes.h"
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
};

// The replicas of one group on the nodes that answer.
using PeerReplicas = std::map<NodeId, pb::MetadataNodeStatus::Group>;

absl::StatusOr<metadata::OfflineRecovery> OpenStoppedNode(const RoleConfig& config) {
  struct stat directory = {};
  if (::stat(config.data_dir.c_str(), &directory) == 0 && directory.st_uid != ::geteuid()) {
    return absl::FailedPreconditionError(
        absl::StrCat("run this command as the owner of ", config.data_dir,
                     " (sudo -u openefs), or the node could not read the new files"));
  }
  const absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(config.root_key_file);
  if (!root_key.ok()) return root_key.status();
  metadata::MetadataServiceOptions options;
  options.node_id = config.node_id;
  options.az = config.az;
  options.directory = config.data_dir;
  options.cluster_id = config.cluster_id;
  options.root_key = *root_key;
  for (const auto& node : config.metadata_nodes) {
    if (node.id == config.node_id) options.address = node.address;
  }
  auto node = metadata::OfflineRecovery::Open(options, SystemClock::Get());
  if (!absl::IsAlreadyExists(node.status())) return node;
  return absl::FailedPreconditionError(
      absl::StrCat(node.status().message(), "; stop this metadata node first"));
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

// Empty: nothing speaks against recovering from `own`.
std::string ObjectionTo(NodeId self, const metadata::SurvivingReplica& own,
                        const PeerReplicas& peers) {
  const auto usable = [&](NodeId node) {
    if (node == self) return own.quarantine.empty();
    return peers.contains(node) && peers.at(node).rebuild().empty() && peers.at(node).term() != 0;
  };
  const auto has_quorum = [&](const std::vector<NodeId>& voters) {
    return voters.empty() || 2 * absl::c_count_if(voters, usable) > std::ssize(voters);
  };
  if (has_quorum(own.members.voters) && has_quorum(own.members.voters_outgoing)) {
    return "the group has a quorum once this node is started";
  }
  for (const auto& [node, peer] : peers) {
    if (peer.time_ms() == 0) continue;
    const bool newer = peer.last_index() > own.last_index || peer.time_ms() > own.last_change_ms;
    if (usable(node) == usable(self) ? newer : usable(node)) {
      return absl::StrCat("node ", node, " has a better replica, so run this command there");
    }
  }
  return "";
}

// Prints the group's replicas and what recovery would lose. An error says why it is skipped.
absl::Status ReviewGroup(const metadata::OfflineRecovery& node, GroupId group,
                         const PeerReplicas& peers, bool force) {
  if (!absl::c_linear_search(node.Groups(), group)) {
    return absl::NotFoundError("this node has no replica of it");
  }
  for (const auto& [id, peer] : peers) {
    if (peer.is_leader()) return absl::AbortedError(absl::StrCat("node ", id, " leads it"));
  }
  const absl::StatusOr<metadata::SurvivingReplica> own = node.Inspect(group);
  if (!own.ok()) return own.status();
  if (own->last_index == 0) return absl::NotFoundError("this node's replica is empty");
  const NodeId self = node.identity().node_id();
  PrintReplicaChoice(self, *own, peers);
  if (const std::string objection = ObjectionTo(self, *own, peers); !objection.empty() && !force) {
    return absl::AbortedError(objection + " (--force overrides this)");
  }
  std::printf("  may be lost: changes to %s after %s, and any that only other replicas have\n",
              group == kSystemGroup ? "file systems, keys, policies and nodes" : "files",
              ChangeTimeText(own->last_change_ms).c_str());
  return absl::OkStatus();
}

absl::Status RecoverGroups(metadata::OfflineRecovery& node, const std::vector<GroupId>& groups) {
  for (const GroupId group : groups) {
    if (absl::Status done = node.Recover(group); !done.ok()) return done;
    std::printf("group %u is recovered\n", group);
  }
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
  return absl::OkStatus();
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

absl::Status RunRecover(const RecoverOptions& options) {
  const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kMetadata, options.config);
  if (!config.ok()) return config.status();
  auto node = OpenStoppedNode(*config);
  if (!node.ok()) return node.status();
  auto peers = SurveyPeers(*config, node->identity());
  if (!peers.ok()) return peers.status();
  std::vector<GroupId> chosen;
  for (const GroupId group : options.groups.empty() ? node->Groups() : options.groups) {
    if (absl::c_linear_search(chosen, group)) continue;
    std::printf("group %u%s\n", group, group == kSystemGroup ? " (system)" : "");
    const absl::Status fit = ReviewGroup(*node, group, (*peers)[group], options.force);
    if (fit.ok()) {
      chosen.push_back(group);
    } else {
      SafePrintf("  skipped: %s\n", std::string(fit.message()));
    }
    std::fflush(stdout);
  }
  if (chosen.empty()) return absl::FailedPreconditionError("no group to recover on this node");
  std::printf(
      "\nNode %u becomes the only voter of group%s %s. Every other replica is ERASED and rebuilt\n"
      "when it reaches this node. If a node that does not answer can be started, do that "
      "instead.\n",
      config->node_id, chosen.size() == 1 ? "" : "s", absl::StrJoin(chosen, ", ").c_str());
  if (options.dry_run) return absl::OkStatus();
  const absl::Status confirmed = options.yes ? absl::OkStatus() : ConfirmByTyping("recover");
  return confirmed.ok() ? RecoverAndAudit(*node, *config, chosen, options.force) : confirmed;
}

}  // namespace

void AddClusterRecoverCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RecoverOptions>();
  CLI::App* recover = cluster.add_subcommand(
      "recover", "Recover metadata groups that lost their quorum, from this host's stopped node");
  recover->add_option("--config", options->config, "Configuration of the stopped metadata node")
      ->required();
  recover->add_option("--group", options->groups, "Only these groups (default: all that need it)");
  recover->add_flag("--dry-run", options->dry_run, "Only show the replicas and what may be lost");
  recover->add_flag("--force", options->force,
                    "Use this replica even if a better one or a quorum seems to exist");
  recover->add_flag("--yes", options->yes, "Do not ask for confirmation");
  recover->callback([options, exit_code] {
    const absl::Status status = RunRecover(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
