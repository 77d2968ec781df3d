// `openefs cluster drain`: a data node gives its places to others, and keeps serving until it has.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/cluster/place_progress.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/placement/fragment_places.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct DrainOptions {
  ClusterLocation location;
  NodeId node = 0;
  bool undo = false;
  bool no_wait = false;
};

absl::Status Drain(const DrainOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToServingCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  absl::Status set = control::SetDraining(*cluster->client, options.node, !options.undo);
  if (!set.ok() || options.undo || options.no_wait) return set;
  return WaitForPlaces(*cluster->client, [&](const pb::ClusterMap& map) {
    return control::PlacesOnOrTo(map, options.node);
  });
}

int RunDrain(const DrainOptions& options) {
  const absl::Status status = Drain(options);
  if (!status.ok()) return ReportError(status);
  if (options.undo) {
    std::printf("data node %u accepts data again\n", options.node);
  } else if (options.no_wait) {
    std::printf("data node %u is draining; `openefs cluster status` shows the progress\n",
                options.node);
  } else {
    std::printf("data node %u is empty; remove it with `openefs cluster remove`\n", options.node);
  }
  return 0;
}

}  // namespace

void AddClusterDrainCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<DrainOptions>();
  CLI::App* drain =
      cluster.add_subcommand("drain", "Move all data off a data node while it keeps serving");
  AddClusterLocationOptions(*drain, &options->location);
  drain->add_option("--node", options->node, "Id of the data node")->required();
  drain->add_flag("--undo", options->undo, "Cancel the drain");
  drain->add_flag("--no-wait", options->no_wait, "Do not wait until it is empty");
  drain->callback([options, exit_code] { *exit_code = RunDrain(*options); });
}

}  // namespace openefs::cli
