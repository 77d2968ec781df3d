// `openefs cluster leave`: this host ends its part in the cluster. What it has is somewhere else
// before it goes.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/cluster/place_progress.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/groups/draining.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/cluster/membership/restart_halt.h"
#include "control/cluster/nodes/readiness.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/loss_scan.h"
#include "control/core/records/maintenance_record.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"
#include "host/setup/drop_in.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"
#include "metadata/client/refusal.h"

namespace openefs::cli {
namespace {

struct LeaveOptions {
  HostOptions host;
  bool force = false;
  bool skip_data_check = false;
};

// The root key stays, and all data: whoever is sure removes them.
absl::Status RemoveFiles(const HostOptions& host, const std::vector<HostRole>& roles) {
  std::set<std::string> left;
  std::string root_key;
  for (const HostRole& role : roles) {
    if (absl::Status removed = RemoveDropIn(host, role); !removed.ok()) return removed;
    std::error_code error;
    std::filesystem::remove(ConfigPath(host.config_dir, role.name), error);
    if (error) return absl::PermissionDeniedError(role.name + ".yaml: " + error.message());
    if (!role.config.certificate.empty()) std::filesystem::remove(role.config.certificate, error);
    if (!role.config.data_dir.empty()) left.insert(role.config.data_dir);
    if (!role.config.index_dir.empty()) left.insert(role.config.index_dir);
    if (!role.config.root_key_file.empty()) root_key = role.config.root_key_file;
  }
  std::printf(
      "this host has left the cluster. Once `openefs cluster status` reports healthy, you can "
      "delete\n");
  for (const std::string& directory : left) SafePrintf("  %s\n", directory);
  if (!root_key.empty()) {
    SafePrintf("%s opens all that the cluster has: remove it before you give this host away\n",
               root_key);
  }
  return absl::OkStatus();
}

class Leave {
 public:
  Leave(const LeaveOptions& options, std::vector<HostRole> roles, ClusterConnection cluster,
        std::string config)
      : options_(options),
        roles_(std::move(roles)),
        cluster_(std::move(cluster)),
        config_(std::move(config)) {
    for (const HostRole& role : roles_) {
      if (role.config.role == Role::kDataNode) data_nodes_.push_back(role.config.node_id);
    }
  }

  absl::Status Run() {
    if (absl::Status alone = CheckMaintenance(); !alone.ok()) return alone;
    if (absl::Status may = CheckReplicas(); !may.ok()) return may;
    if (absl::Status empty = EmptyDataNodes(); !empty.ok()) return empty;
    // Front-ends hand their addresses over when they are stopped.
    if (absl::Status stopped = Stop(Role::kFrontend); !stopped.ok()) return stopped;
    if (absl::Status gone = RemoveDataNodes(); !gone.ok()) return gone;
    if (absl::Status ended = EndOwnHalt(); !ended.ok()) return ended;
    if (absl::Status gone = RemoveReplica(); !gone.ok()) return gone;
    for (const Role role : {Role::kControl, Role::kMetadata}) {
      if (absl::Status stopped = Stop(role); !stopped.ok()) return stopped;
    }
    return RemoveFiles(options_.host, roles_);
  }

 private:
  absl::Status Stop(Role role) const {
    std::vector<std::string> units;
    for (const HostRole& each : roles_) {
      if (each.config.role == role) units.push_back(each.Unit());
    }
    return units.empty() || !UnitsAreMeant(options_.host) ? absl::OkStatus() : DisableUnits(units);
  }

  // A data node's certificate speaks for that node alone.
  absl::Status ForEachDataNode(
      const std::function<absl::Status(metadata::MetadataClient&, NodeId)>& change) const {
    for (const HostRole& role : roles_) {
      if (role.config.role != Role::kDataNode) continue;
      const auto cluster =
          ConnectToCluster({.config = SpeakerConfig(options_.host.config_dir, role)});
      if (!cluster.ok()) return cluster.status();
      if (absl::Status done = change(*cluster->client, role.config.node_id); !done.ok())
        return done;
    }
    return absl::OkStatus();
  }

  // Other hosts would wait for ever for a restart here that has failed.
  absl::Status EndOwnHalt() const {
    metadata::RecordStore records(cluster_.client.get());
    return control::ResumeRestarts(records, AdvertisedHost(roles_.front().config));
  }

  absl::Status CheckMaintenance() const {
    const NodeId replica = OwnReplica();
    if (replica == 0 && data_nodes_.empty()) return absl::OkStatus();
    metadata::RecordStore records(cluster_.client.get());
    return control::CheckNoOtherMaintenance(records, [&](const auto& window) {
      return std::ranges::count(window.metadata_nodes(), replica) > 0 ||
             std::ranges::find_first_of(data_nodes_, window.data_nodes()) != data_nodes_.end();
    });
  }

  // 0: the host has none.
  NodeId OwnReplica() const {
    const HostRole* own = FindHostRole(roles_, Role::kMetadata);
    return own == nullptr ? 0 : own->config.node_id;
  }

  absl::Status CheckReplicas() const {
    const HostRole* own = FindHostRole(roles_, Role::kMetadata);
    if (own == nullptr) return absl::OkStatus();
    auto nodes = ConnectToReplicas({.config = config_}, &Terminal());
    if (!nodes.ok()) return nodes.status();
    OPENEFS_RETURN_IF_ERROR(nodes->AwaitLeaders());
    return control::CheckReplicaMayLeave(*nodes, own->config.node_id);
  }

  absl::Status EmptyDataNodes() {
    if (data_nodes_.empty()) return absl::OkStatus();
    const auto state = control::GetClusterState(*cluster_.client);
    if (!state.ok()) return state.status();
    const std::string missing =
        control::MissingWithout(state->map(), data_nodes_, static_cast<uint64_t>(state->time_ms()));
    if (!missing.empty() && options_.force) {
      if (options_.skip_data_check || RoleThatListsBlobs() != nullptr) return absl::OkStatus();
      return absl::FailedPreconditionError(
          "this host has no metadata or control node, so it cannot check that its data is readable "
          "elsewhere. Stop its roles and run `openefs cluster replace-host` on a host that has "
          "one, or add --skip-data-check");
    }
    if (!missing.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "cannot drain this host: no eligible data node remains. Data nodes needed: ", missing,
          ". Add them first, or pass --force to accept reduced redundancy until then"));
    }
    const absl::Status draining = ForEachDataNode([](auto& client, NodeId node) {
      const absl::Status set = control::SetDraining(client, node, true);
      // Removed by an earlier try, or never registered.
      return metadata::IsRefusedWith(set, {pb::FS_STALE, pb::FS_NOENT}) ? absl::OkStatus() : set;
    });
    if (!draining.ok()) return draining;
    return WaitForPlaces(*cluster_.client, [this](const pb::ClusterMap& map) {
      uint32_t places = 0;
      for (const NodeId node : data_nodes_) places += control::PlacesOnOrTo(map, node);
      return places;
    });
  }

  const HostRole* RoleThatListsBlobs() const {
    const HostRole* control = FindHostRole(roles_, Role::kControl);
    return control != nullptr ? control : FindHostRole(roles_, Role::kMetadata);
  }

  absl::Status CheckBlobsWithoutHost() const {
    const HostRole* role = RoleThatListsBlobs();
    if (role == nullptr || options_.skip_data_check) return absl::OkStatus();  // see EmptyDataNodes
    const auto cluster =
        ConnectToCluster({.config = SpeakerConfig(options_.host.config_dir, *role)});
    if (!cluster.ok()) return cluster.status();
    return control::LossScanRunner(*cluster->client, RemoteDataNodes(cluster->security),
                                   {.nodes = {data_nodes_.begin(), data_nodes_.end()}})
        .Run();
  }

  // With --force some have places yet: they are lost for the cluster once they are down.
  absl::Status RemoveDataNodes() {
    // A node that was down for long has no places, but may have the last fragments of a blob.
    if (!options_.force) OPENEFS_RETURN_IF_ERROR(CheckBlobsWithoutHost());
    if (absl::Status stopped = Stop(Role::kDataNode); !stopped.ok()) return stopped;
    if (options_.force) {
      if (!UnitsAreMeant(options_.host) && !data_nodes_.empty()) {
        std::fprintf(stderr,
                     "stop the data nodes of this host now; this waits until they are down\n");
      }
      const absl::Status down = WaitForPlaces(*cluster_.client, [this](const pb::ClusterMap& map) {
        return static_cast<uint32_t>(
            std::count_if(data_nodes_.begin(), data_nodes_.end(), [&](NodeId node) {
              const pb::DataNode* found = control::FindDataNode(map, node);
              return found != nullptr && found->status() == pb::NODE_UP;
            }));
      });
      if (!down.ok()) return down;
    }
    absl::Status removed = options_.force ? CheckBlobsWithoutHost() : absl::OkStatus();
    if (removed.ok())
      removed = ForEachDataNode([this](auto& client, NodeId node) {
        const absl::Status gone = control::RemoveDataNode(client, node, {.lost = options_.force});
        return absl::IsNotFound(gone) ? absl::OkStatus() : gone;
      });
    if (removed.ok()) return removed;
    // What it has is needed: it serves again, as does the front-end.
    const absl::Status back = StartRoles(options_.host, roles_, Terminal());
    return back.ok() ? removed : back;
  }

  absl::Status RemoveReplica() {
    const HostRole* own = FindHostRole(roles_, Role::kMetadata);
    if (own == nullptr) return absl::OkStatus();
    auto nodes = ConnectToReplicas({.config = config_}, &Terminal());
    if (!nodes.ok()) return nodes.status();
    if (absl::Status handed = nodes->HandOver(own->config.node_id); !handed.ok()) return handed;
    const absl::Status removed =
        control::DrainAndRemove(*nodes, *cluster_.client, own->config.node_id);
    if (!removed.ok()) return removed;
    metadata::RecordStore records(cluster_.client.get());
    return control::LeaveMetadataPlace(records, own->config.az);
  }

  const LeaveOptions& options_;
  const std::vector<HostRole> roles_;
  const ClusterConnection cluster_;
  const std::string config_;
  std::vector<NodeId> data_nodes_;
};

absl::Status LeaveCluster(const LeaveOptions& options) {
  absl::StatusOr<std::vector<HostRole>> roles = ReadHostRoles(options.host.config_dir);
  if (!roles.ok()) return roles.status();
  if (roles->empty()) {
    return absl::FailedPreconditionError(options.host.config_dir +
                                         " has no role: this host is in no cluster");
  }
  const std::string config = SpeakerConfig(options.host.config_dir, roles->back());
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster({.config = config});
  if (!cluster.ok()) return cluster.status();
  return Leave(options, *std::move(roles), *std::move(cluster), config).Run();
}

int RunClusterLeave(const LeaveOptions& options) {
  SetLogLevel(LogLevel::kError);
  const absl::Status status = LeaveCluster(options);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterLeaveCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<LeaveOptions>();
  CLI::App* leave =
      cluster.add_subcommand("leave", "Drain this host and remove it from its cluster");
  leave->add_flag(
      "--force", options->force,
      "Leave even if it cannot be drained, provided that its data is readable elsewhere");
  leave->add_flag("--skip-data-check", options->skip_data_check,
                  "Trust the cluster map instead of checking every blob. Blobs that "
                  "await repair may be lost");
  leave->add_option("--config-dir", options->host.config_dir, "Configuration directory")
      ->capture_default_str();
  leave->callback([options, exit_code] { *exit_code = RunClusterLeave(*options); });
}

}  // namespace openefs::cli
