// `openefs cluster replace-disk`: guides through the change of a data node's disk, and waits until
// everything that was on the old one is on the new one.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/cluster/place_progress.h"
#include "cli/connection/cluster_connection.h"
#include "cli/connection/remote_blobs.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/return_if_error.h"
#include "control/nodes/readiness.h"
#include "control/placement/fragment_places.h"
#include "control/records/maintenance_record.h"
#include "control/records/system_client.h"
#include "control/repair/loss_scan.h"

namespace openefs::cli {
namespace {

struct ReplaceDiskOptions {
  ClusterLocation location;
  NodeId node = 0;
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

absl::Status Replace(const ReplaceDiskOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  const pb::DataNode* node = control::FindDataNode(state->map(), options.node);
  if (node == nullptr || node->status() == pb::NODE_GONE) {
    return absl::NotFoundError(absl::StrCat("there is no data node ", options.node));
  }
  if (absl::Status whole = control::CheckDiskMayGo(state->map(), options.node); !whole.ok()) {
    return whole;
  }
  OPENEFS_RETURN_IF_ERROR(CheckMayStop(*cluster->client, *node));
  const absl::Status readable =
      control::LossScanRunner(*cluster->client, RemoteDataNodes(cluster->security),
                              {.nodes = {options.node}, .keeps_offered_stores = true})
          .Run();
  if (!readable.ok()) return readable;
  OPENEFS_RETURN_IF_ERROR(CheckMayStop(*cluster->client, *node));  // the scan may take hours
  const uint32_t had = control::PlacesOn(state->map(), options.node);
  std::printf(
      "now stop data node %u, install the new disk with an empty data directory, and start the "
      "node;\n"
      "waiting for the rebuild (it continues if you interrupt this command)\n",
      options.node);
  std::fflush(stdout);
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
  replace->callback([options, exit_code] { *exit_code = RunReplace(*options); });
}

}  // namespace openefs::cli
