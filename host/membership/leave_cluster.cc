#include "host/membership/leave_cluster.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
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
#include "host/setup/start_roles.h"
#include "host/setup/units.h"
#include "metadata/client/refusal.h"

namespace openefs {
namespace {

absl::StatusOr<Leftovers> RemoveFiles(const HostOptions& host, const std::vector<HostRole>& roles) {
  Leftovers left;
  for (const HostRole& role : roles) {
    if (absl::Status removed = RemoveDropIn(host, role); !removed.ok()) return removed;
    std::error_code error;
    std::filesystem::remove(ConfigPath(host.config_dir, role.name), error);
    if (error) return absl::PermissionDeniedError(role.name + ".yaml: " + error.message());
    if (!role.config.certificate.empty()) std::filesystem::remove(role.config.certificate, error);
    if (!role.config.data_dir.empty()) left.directories.insert(role.config.data_dir);
    if (!role.config.index_dir.empty()) left.directories.insert(role.config.index_dir);
    if (!role.config.root_key_file.empty()) left.root_key_file = role.config.root_key_file;
  }
  return left;
}

class Leave {
 public:
  // The arguments outlive it.
  Leave(const LeaveOptions& options, const std::vector<HostRole>& roles, const std::string& config,
        const ClusterConnection& cluster, const MapWaiter& wait, Remarks& remarks)
      : options_(options),
        roles_(roles),
        config_(config),
        cluster_(cluster),
        wait_(wait),
        remarks_(remarks) {
    for (const HostRole& role : roles_) {
      if (role.config.role == Role::kDataNode) data_nodes_.push_back(role.config.node_id);
    }
  }

  absl::Status Run() {
    OPENEFS_RETURN_IF_ERROR(CheckMaintenance());
    OPENEFS_RETURN_IF_ERROR(CheckReplicas());
    OPENEFS_ASSIGN_OR_RETURN(const std::string missing, FindMissingDataNodes());
    OPENEFS_ASSIGN_OR_RETURN(const auto steps, PlanLeave(options_, roles_, missing));
    bool withholds_data = false;  // its data nodes are stopped, and the cluster may need them
    for (const LeaveStep step : steps) {
      if (absl::Status done = Take(step); !done.ok()) {
        if (withholds_data) OPENEFS_RETURN_IF_ERROR(StartRoles(options_.host, roles_, remarks_));
        return done;
      }
      if (step == LeaveStep::kStopDataNodes) withholds_data = true;
      if (step == LeaveStep::kRemoveDataNodes) withholds_data = false;
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Take(LeaveStep step) const {
    switch (step) {
      case LeaveStep::kDrainDataNodes:
        return DrainDataNodes();
      case LeaveStep::kCheckBlobs:
        return CheckBlobsWithoutHost();
      case LeaveStep::kStopFrontEnd:
        return Stop(Role::kFrontend);
      case LeaveStep::kStopDataNodes:
        return Stop(Role::kDataNode);
      case LeaveStep::kAwaitDataNodesDown:
        return AwaitDataNodesDown();
      case LeaveStep::kRemoveDataNodes:
        return RemoveDataNodes();
      case LeaveStep::kEndOwnHalt:
        return EndOwnHalt();
      case LeaveStep::kRemoveReplica:
        return RemoveReplica();
      case LeaveStep::kStopOtherRoles:
        break;
    }
    OPENEFS_RETURN_IF_ERROR(Stop(Role::kControl));
    return Stop(Role::kMetadata);
  }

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
    auto nodes = ConnectToReplicas({.config = config_}, &remarks_);
    if (!nodes.ok()) return nodes.status();
    OPENEFS_RETURN_IF_ERROR(nodes->AwaitLeaders());
    return control::CheckReplicaMayLeave(*nodes, own->config.node_id);
  }

  absl::StatusOr<std::string> FindMissingDataNodes() const {
    if (data_nodes_.empty()) return std::string();
    OPENEFS_ASSIGN_OR_RETURN(const auto state, control::GetClusterState(*cluster_.client));
    return control::MissingWithout(state.map(), data_nodes_,
                                   static_cast<uint64_t>(state.time_ms()));
  }

  absl::Status DrainDataNodes() const {
    const absl::Status draining = ForEachDataNode([](auto& client, NodeId node) {
      const absl::Status set = control::SetDraining(client, node, true);
      // Removed by an earlier try, or never registered.
      return metadata::IsRefusedWith(set, {pb::FS_STALE, pb::FS_NOENT}) ? absl::OkStatus() : set;
    });
    if (!draining.ok()) return draining;
    return wait_(*cluster_.client, [this](const pb::ClusterMap& map) {
      uint32_t places = 0;
      for (const NodeId node : data_nodes_) places += control::PlacesOnOrTo(map, node);
      return places;
    });
  }

  // The connection is that of the control or metadata node, which may list blobs.
  absl::Status CheckBlobsWithoutHost() const {
    return control::LossScanRunner(*cluster_.client, RemoteDataNodes(cluster_.security),
                                   {.nodes = {data_nodes_.begin(), data_nodes_.end()}})
        .Run();
  }

  absl::Status AwaitDataNodesDown() const {
    if (!UnitsAreMeant(options_.host))
      remarks_.Note("stop the data nodes of this host now; this waits until they are down");
    return wait_(*cluster_.client, [this](const pb::ClusterMap& map) {
      return static_cast<uint32_t>(std::ranges::count_if(data_nodes_, [&map](NodeId node) {
        const pb::DataNode* found = control::FindDataNode(map, node);
        return found != nullptr && found->status() == pb::NODE_UP;
      }));
    });
  }

  absl::Status RemoveDataNodes() const {
    return ForEachDataNode([this](auto& client, NodeId node) {
      const absl::Status gone = control::RemoveDataNode(client, node, {.lost = options_.force});
      return absl::IsNotFound(gone) ? absl::OkStatus() : gone;
    });
  }

  absl::Status RemoveReplica() const {
    const HostRole* own = FindHostRole(roles_, Role::kMetadata);
    auto nodes = ConnectToReplicas({.config = config_}, &remarks_);
    if (!nodes.ok()) return nodes.status();
    if (absl::Status handed = nodes->HandOver(own->config.node_id); !handed.ok()) return handed;
    const absl::Status removed =
        control::DrainAndRemove(*nodes, *cluster_.client, own->config.node_id);
    if (!removed.ok()) return removed;
    metadata::RecordStore records(cluster_.client.get());
    return control::LeaveMetadataPlace(records, own->config.az);
  }

  const LeaveOptions& options_;
  const std::vector<HostRole>& roles_;
  const std::string& config_;
  const ClusterConnection& cluster_;
  const MapWaiter& wait_;
  Remarks& remarks_;
  std::vector<NodeId> data_nodes_;
};

}  // namespace

absl::StatusOr<Leftovers> LeaveCluster(const LeaveOptions& options, const MapWaiter& wait,
                                       Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const auto roles, ReadHostRoles(options.host.config_dir));
  if (roles.empty()) {
    return absl::FailedPreconditionError(options.host.config_dir +
                                         " has no role: this host is in no cluster");
  }
  const std::string config = SpeakerConfig(options.host.config_dir, roles.back());
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster,
                           ConnectToServingCluster({.config = config}));
  OPENEFS_RETURN_IF_ERROR(Leave(options, roles, config, cluster, wait, remarks).Run());
  return RemoveFiles(options.host, roles);
}

}  // namespace openefs
