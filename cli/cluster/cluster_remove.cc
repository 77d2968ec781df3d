// `openefs cluster remove`: a data node leaves the cluster for good.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/connection/cluster_connection.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/membership/data_node_admin.h"

namespace openefs::cli {
namespace {

struct RemoveNodeOptions {
  ClusterLocation location;
  NodeId node = 0;
  bool lost = false;
  bool accept_data_loss = false;
};

absl::Status Remove(const RemoveNodeOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  return control::RemoveDataNode(*cluster->client, options.node,
                                 {options.lost, options.accept_data_loss});
}

int RunRemove(const RemoveNodeOptions& options) {
  const absl::Status status = Remove(options);
  if (!status.ok()) return ReportError(status);
  std::printf("data node %u is out of the cluster for good%s\n", options.node,
              options.lost ? "; what it had is rebuilt on others" : "; its process can be stopped");
  return 0;
}

}  // namespace

void AddClusterRemoveCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RemoveNodeOptions>();
  CLI::App* remove =
      cluster.add_subcommand("remove", "Takes an empty or a lost data node out, for good");
  AddClusterLocationOptions(*remove, &options->location);
  remove->add_option("--node", options->node, "Id of the data node")->required();
  CLI::Option* lost = remove->add_flag(
      "--lost", options->lost, "It is down and will never come back: rebuild what it had at once");
  remove
      ->add_flag("--accept-data-loss", options->accept_data_loss,
                 "Also if files are lost by it, because too many others are lost as well")
      ->needs(lost);
  remove->callback([options, exit_code] { *exit_code = RunRemove(*options); });
}

}  // namespace openefs::cli
