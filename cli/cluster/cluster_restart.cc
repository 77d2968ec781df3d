// `openefs cluster restart`: this host's roles get the program or the configuration that is there
// now, one after the other, so that clients notice nothing. An upgrade of the package does this.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/cluster/await_restart.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/cluster_lease.h"
#include "control/cluster/membership/restart_halt.h"
#include "control/cluster/nodes/readiness.h"
#include "control/core/records/maintenance_record.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/role_security.h"
#include "host/setup/addresses.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

constexpr int64_t kTurnMs = 30 * 60'000;  // for several hosts that are upgraded at once

struct RestartOptions {
  HostOptions host;
  bool anyway = false;
};

struct RoleToRestart {
  HostRole role;
  bool runs = true;
};

// Those that fail first: they may be what the others wait for.
std::vector<RoleToRestart> FindRoles(const std::vector<HostRole>& all) {
  std::vector<RoleToRestart> roles;
  for (const HostRole& role : all) {
    const UnitState state = StateOf(role.Unit());
    if (state != UnitState::kStopped) roles.push_back({role, state == UnitState::kRuns});
  }
  std::stable_partition(roles.begin(), roles.end(), [](const auto& each) { return !each.runs; });
  return roles;
}

// Stopping a node while another one is away might leave too few.
absl::Status CheckRoleMayRestart(const std::string& config, const RoleConfig& role) {
  const auto nodes = ConnectToReplicas({.config = config});
  if (!nodes.ok()) return nodes.status();
  OPENEFS_RETURN_IF_ERROR(control::CheckReplicasServe(*nodes));
  if (role.role == Role::kMetadata)
    OPENEFS_RETURN_IF_ERROR(control::CheckReplicaMayRestart(nodes->nodes(), role.node_id));
  const auto cluster = ConnectToCluster({.config = config});
  if (!cluster.ok()) return cluster.status();
  const auto state = control::GetClusterState(*cluster->client);
  return state.ok() ? control::CheckDataNodesAreUp(state->map()) : state.status();
}

absl::Status RestartRole(const HostOptions& options, const RoleToRestart& each) {
  if (absl::Status restarted = RestartUnit(each.role.Unit()); !restarted.ok()) return restarted;
  return AwaitRole(options, each.role);
}

absl::Status CheckOtherHosts(metadata::RecordStore& records, const std::string& host) {
  const absl::StatusOr<std::string> halted = control::FindHaltedRestart(records, host);
  if (!halted.ok()) return halted.status();
  if (halted->empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(*halted, ": restarts are halted until `openefs cluster restart` succeeds ",
                   "there; --anyway overrides this"));
}

bool IsRoleInWindow(const control::MaintenanceWindow& window, const RoleConfig& role) {
  const auto& nodes = role.role == Role::kMetadata ? window.metadata_nodes() : window.data_nodes();
  const bool stores = role.role == Role::kMetadata || role.role == Role::kDataNode;
  return stores && std::ranges::count(nodes, role.node_id) > 0;
}

absl::Status CheckOtherMaintenance(metadata::RecordStore& records,
                                   const std::vector<HostRole>& roles) {
  const absl::Status alone = control::CheckNoOtherMaintenance(records, [&](const auto& window) {
    return std::ranges::any_of(
        roles, [&](const HostRole& role) { return IsRoleInWindow(window, role.config); });
  });
  if (!absl::IsFailedPrecondition(alone)) return alone;
  return absl::FailedPreconditionError(absl::StrCat(alone.message(), "; --anyway overrides this"));
}

absl::Status Restart(const RestartOptions& options) {
  const absl::StatusOr<std::vector<HostRole>> all = ReadHostRoles(options.host.config_dir);
  if (!all.ok()) return all.status();
  const std::vector<RoleToRestart> roles = FindRoles(*all);
  if (roles.empty()) return absl::OkStatus();
  for (const auto& [role, runs] : roles) {  // one that would not start again is not stopped
    const absl::Status fit =
        CheckEncrypts(role.config, ConfigPath(options.host.config_dir, role.name));
    if (!fit.ok()) return fit;
  }
  const std::string config = SpeakerConfig(options.host.config_dir, all->back());
  const auto nodes = ConnectToReplicas({.config = config});
  if (!nodes.ok()) return nodes.status();
  OPENEFS_RETURN_IF_ERROR(control::CheckUpgradeMayRoll(nodes->nodes()));
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster({.config = config});
  if (!cluster.ok()) return cluster.status();
  const auto turn =
      control::ClusterLease::Take(cluster->client.get(), efs_keys::kRestartLease, kTurnMs);
  if (!turn.ok()) return turn.status();
  metadata::RecordStore records(cluster->client.get());
  const std::string host = AdvertisedHost(roles.front().role.config);
  if (!options.anyway) {
    if (absl::Status well = CheckOtherHosts(records, host); !well.ok()) return well;
    if (absl::Status alone = CheckOtherMaintenance(records, *all); !alone.ok()) return alone;
  }
  for (const RoleToRestart& each : roles) {
    if (each.runs) {
      OPENEFS_RETURN_IF_ERROR(AwaitSafeRestart(
          options.host.patience_s, [&] { return CheckRoleMayRestart(config, each.role.config); }));
    }
    if (absl::Status ours = (*turn)->Confirm(); !ours.ok()) return ours;
    const absl::Status restarted = RestartRole(options.host, each);
    if (!restarted.ok()) {
      (void)control::HaltRestarts(records, host, each.role.name);  // the error is told in any case
      return restarted;
    }
    SafePrintf("%s serves again\n", each.role.name);
    std::fflush(stdout);
  }
  return control::ResumeRestarts(records, host);
}

int RunClusterRestart(const RestartOptions& options) {
  SetLogLevel(LogLevel::kError);
  const absl::Status status = Restart(options);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterRestartCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RestartOptions>();
  CLI::App* restart = cluster.add_subcommand(
      "restart",
      "Restart this host's roles one by one. A cluster-wide lock admits one host at a time");
  restart->add_flag("--anyway", options->anyway,
                    "Continue even if another host is in maintenance, or its restart has failed");
  restart
      ->add_option("--wait", options->host.patience_s, "Startup timeout of each role, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  restart->callback([options, exit_code] { *exit_code = RunClusterRestart(*options); });
}

}  // namespace openefs::cli
