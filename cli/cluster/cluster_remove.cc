// `openefs cluster remove`: a data node leaves the cluster for good.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/cluster/lost_blobs.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/repair/loss_scan.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"

namespace openefs::cli {
namespace {

struct RemoveNodeOptions {
  ClusterLocation location;
  NodeId node = 0;
  bool lost = false;
  bool accept_data_loss = false;
  uint64_t accepted_blobs = 0;
};

absl::Status Remove(const RemoveNodeOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToServingCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const auto check_blobs = [&] {
    control::LossScanRunner scan(
        *cluster->client, RemoteDataNodes(cluster->security),
        {.nodes = {options.node}, .accepted_blobs = options.accepted_blobs});
    return CheckLostBlobs(
        scan,
        "The disk of a removed node can never return; after `openefs cluster replace-disk` it can");
  };
  return control::RemoveDataNode(
      *cluster->client, options.node,
      {options.lost, options.accept_data_loss, check_blobs, options.accepted_blobs > 0});
}

int RunRemove(const RemoveNodeOptions& options) {
  const absl::Status status = Remove(options);
  if (!status.ok()) return ReportError(status);
  std::printf("data node %u was removed permanently%s\n", options.node,
              options.lost ? "; `openefs cluster status` shows what is rebuilt"
                           : "; its process can be stopped");
  return 0;
}

}  // namespace

void AddClusterRemoveCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RemoveNodeOptions>();
  CLI::App* remove =
      cluster.add_subcommand("remove", "Permanently remove a drained or lost data node");
  AddClusterLocationOptions(*remove, &options->location);
  remove->add_option("--node", options->node, "Id of the data node")->required();
  CLI::Option* lost = remove->add_flag(
      "--lost", options->lost, "The node is down and will not return: rebuild its data now");
  remove
      ->add_flag("--accept-data-loss", options->accept_data_loss,
                 "Remove it even if files are lost because too many other nodes are lost too")
      ->needs(lost);
  AddAcceptLostBlobsOption(*remove, &options->accepted_blobs)->needs(lost);
  remove->callback([options, exit_code] { *exit_code = RunRemove(*options); });
}

}  // namespace openefs::cli
