// `openefs cluster recover`: revives metadata groups without a quorum from this host's replicas,
// after mending those if they are damaged.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "host/connection/cluster_connection.h"
#include "host/recovery/recover_node.h"
#include "metadata/mirror/node_files.h"

namespace openefs::cli {
namespace {

struct RecoverFlags {
  std::string config;
  RecoverOptions recover;
  bool yes = false;
};

std::string ChangeTimeText(int64_t ms) {
  if (ms == 0) return "-";
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

void PrintReplicas(const GroupPlan& plan) {
  Table table({"  NODE", "LAST ENTRY", "LAST CHANGE", "STATE"});
  const auto add = [&table](const std::string& node, const ReplicaFacts& replica, const char* fit) {
    table.Add({"  " + node, replica.last_index == 0 ? "-" : absl::StrCat(replica.last_index),
               ChangeTimeText(replica.last_change_ms),
               replica.defect.empty() ? fit : replica.defect});
  };
  add(absl::StrCat(plan.self, " (this)"), *plan.own, "intact");
  for (const auto& [node, peer] : plan.peers) add(absl::StrCat(node), peer, "up");
  for (const NodeId node : plan.silent)
    table.Add({absl::StrCat("  ", node), "?", "?", "does not answer"});
  table.Print();
}

void PrintGroupPlan(const GroupPlan& plan) {
  const bool is_system = plan.group == kSystemGroup;
  std::printf("group %u%s\n", plan.group, is_system ? " (system)" : "");
  if (plan.own.has_value()) PrintReplicas(plan);
  if (!plan.why_skipped.empty()) {
    SafePrintf("  skipped: %s\n", plan.why_skipped);
  } else if (plan.own.has_value()) {
    SafePrintf("  may be lost: changes to %s after %s, and any that only other replicas have\n",
               is_system ? "file systems, keys, policies and nodes" : "files",
               ChangeTimeText(plan.own->last_change_ms));
    for (const NodeId node : plan.choice.ahead)
      std::printf("  given up: the later entries of node %u\n", node);
  }
  std::fflush(stdout);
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
void PrintStepsOfBetterPeers(const RecoveredNode& recovered) {
  std::puts("Next:");
  for (const auto& [host, groups] : recovered.left_to_hosts) {
    SafePrintf(
        "  On %s, which has later changes, run `systemctl stop openefs-metadata && openefs cluster "
        "recover --group %s`\n  and then `systemctl restart openefs.target`.\n",
        host, absl::StrJoin(groups, " --group "));
  }
  std::puts(
      "  On this host, then run `systemctl restart openefs.target`. This node gets those changes "
      "from there.");
}

absl::Status RunRecover(RecoverFlags flags) {
  OPENEFS_ASSIGN_OR_RETURN(const RoleConfig config, LoadRoleConfig(Role::kMetadata, flags.config));
  flags.recover.show_group = PrintGroupPlan;
  flags.recover.repair.confirm = [yes = flags.yes] {
    return yes ? absl::OkStatus() : ConfirmByTyping("recover");
  };
  OPENEFS_ASSIGN_OR_RETURN(const RecoveredNode recovered,
                           RecoverNode(config, flags.recover, Terminal()));
  if (recovered.next == AfterRecovery::kRestartHost) PrintStepsOfSingleHost(config);
  if (recovered.next == AfterRecovery::kReplaceLostNodes) PrintStepsOfCluster();
  if (recovered.next == AfterRecovery::kRecoverOnPeers) PrintStepsOfBetterPeers(recovered);
  return absl::OkStatus();
}

}  // namespace

void AddClusterRecoverCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RecoverFlags>();
  CLI::App* recover = cluster.add_subcommand(
      "recover",
      "Recover metadata that is damaged or has lost its quorum, from this host's stopped node");
  options->config = HostConfigDirectory() + "/metadata.yaml";
  if (metadata::FileExists(options->config + kStoppedSuffix)) options->config += kStoppedSuffix;
  recover->add_option("--config", options->config, "Configuration of the stopped metadata node")
      ->capture_default_str();
  recover->add_flag("--salvage", options->recover.repair.salvage,
                    "If no copy of a store is intact, keep what can be read and name the rest");
  recover->add_option("--group", options->recover.groups,
                      "Only these groups (default: all that need it)");
  recover->add_flag("--dry-run", options->recover.repair.dry_run,
                    "Only show the replicas and what may be lost");
  recover->add_flag("--force", options->recover.repair.force,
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
