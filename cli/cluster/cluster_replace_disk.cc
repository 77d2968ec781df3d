// `openefs cluster replace-disk`: guides through the change of a data node's disk, and waits until
// everything that was on the old one is on the new one.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/cluster/lost_blobs.h"
#include "cli/cluster/place_progress.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/nodes/readiness.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/loss_scan.h"
#include "control/core/records/maintenance_record.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"

namespace openefs::cli {
namespace {

struct ReplaceDiskOptions {
  ClusterLocation location;
  NodeId node = 0;
  uint64_t accepted_blobs = 0;
};

// Places that the node had, until it has all of them again.
absl::StatusOr<uint32_t> PlacesToFill(const pb::ClusterMap& map, NodeId node,
                                      const std::string& old_store, uint32_t had) {
  const pb::DataNode* now = control::FindDataNode(map, node);
  if (now == nullptr || now->status() == pb::NODE_GONE) {
    return absl::FailedPreconditionError(absl::StrCat("data node ", node, " was removed"));
  }
  return now->store_id() == old_store ? had : control::PlacesUnderWay(map);
}

absl::Status CheckMayStop(metadata::MetadataClient& client, const pb::DataNode& node) {
  if (node.status() != pb::NODE_UP) return absl::OkStatus();
  metadata::RecordStore records(&client);
  return control::CheckNoOtherMaintenance(records, [&](const auto& window) {
    return std::ranges::count(window.data_nodes(), node.node_id()) > 0;
  });
}

absl::Status CheckBlobsWithoutDisk(const ReplaceDiskOptions& options,
                                   const ClusterConnection& cluster) {
  control::LossScanRunner scan(*cluster.client, RemoteDataNodes(cluster.security),
                               {.nodes = {options.node},
                                .keeps_offered_stores = true,
                                .accepted_blobs = options.accepted_blobs});
  return CheckLostBlobs(scan, "Keep the old disk: if it works again, it can return with its data");
}

// Control nodes admit no disk while blobs are lost, so this command does.
absl::Status AdmitNewDisk(const ReplaceDiskOptions& options, const ClusterConnection& cluster,
                          const std::string& old_store) {
  pb::DataNode node;
  OPENEFS_RETURN_IF_ERROR(WaitForPlaces(
      *cluster.client,
      [&](const pb::ClusterMap& map) -> absl::StatusOr<uint32_t> {
        OPENEFS_RETURN_IF_ERROR(PlacesToFill(map, options.node, old_store, 0).status());
        node = *control::FindDataNode(map, options.node);
        return node.store_id() == old_store && node.offered_store_id().empty() ? 1 : 0;
      },
      /*shows_progress=*/false));
  if (node.store_id() != old_store) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(control::AdmitDiskDespiteLoss(
      *cluster.client, node, [&] { return CheckBlobsWithoutDisk(options, cluster); }));
  std::printf("the new disk is admitted; the remaining fragments of lost blobs are kept\n");
  std::fflush(stdout);
  return absl::OkStatus();
}

absl::Status Replace(const ReplaceDiskOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToServingCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  const pb::DataNode* node = control::FindDataNode(state->map(), options.node);
  if (node == nullptr || node->status() == pb::NODE_GONE) {
    return absl::NotFoundError(absl::StrCat("there is no data node ", options.node));
  }
  // A disk that is down takes nothing more away, and its own slots may be waiting for this command.
  if (node->status() == pb::NODE_UP)
    OPENEFS_RETURN_IF_ERROR(control::CheckDiskMayGo(state->map(), options.node));
  const bool accepts_loss = options.accepted_blobs > 0;
  if (!accepts_loss || node->offered_store_id().empty()) {
    OPENEFS_RETURN_IF_ERROR(CheckMayStop(*cluster->client, *node));
    OPENEFS_RETURN_IF_ERROR(CheckBlobsWithoutDisk(options, *cluster));
    OPENEFS_RETURN_IF_ERROR(CheckMayStop(*cluster->client, *node));  // the scan may take long
    std::printf(
        "now stop data node %u, install the new disk with an empty data directory, and start the "
        "node;\n%s\n",
        options.node,
        accepts_loss ? "waiting for the new disk (repeat this command if you interrupt it)"
                     : "waiting for the rebuild (it continues if you interrupt this command)");
    std::fflush(stdout);
  }
  if (accepts_loss) OPENEFS_RETURN_IF_ERROR(AdmitNewDisk(options, *cluster, node->store_id()));
  const uint32_t had = control::PlacesOn(state->map(), options.node);
  return WaitForPlaces(*cluster->client,
                       [&, old_store = node->store_id()](const pb::ClusterMap& map) {
                         return PlacesToFill(map, options.node, old_store, had);
                       });
}

int RunReplace(const ReplaceDiskOptions& options) {
  const absl::Status status = Replace(options);
  if (!status.ok()) return ReportError(status);
  std::printf("data node %u is rebuilt on its new disk\n", options.node);
  return 0;
}

}  // namespace

void AddClusterReplaceDiskCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<ReplaceDiskOptions>();
  CLI::App* replace =
      cluster.add_subcommand("replace-disk", "Replace a data node's disk and wait for the rebuild");
  AddClusterLocationOptions(*replace, &options->location);
  replace->add_option("--node", options->node, "Id of the data node")->required();
  AddAcceptLostBlobsOption(*replace, &options->accepted_blobs);
  replace->callback([options, exit_code] { *exit_code = RunReplace(*options); });
}

}  // namespace openefs::cli
