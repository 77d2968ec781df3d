// `openefs cluster add-node`: one more metadata node for groups to be spread over.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/utf8_option.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "control/cluster/groups/draining.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct AddNodeOptions {
  ClusterLocation location;
  NodeId node = 0;
  std::string address;
};

absl::Status AddNode(const AddNodeOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location, &Terminal());
  if (!admin.ok()) return admin.status();
  absl::Status status = admin->AddObserver(options.node, options.address);
  if (status.ok()) status = control::EndDraining(*cluster->client, options.node);
  if (!status.ok()) return status;
  std::printf("node %u is a member; groups are rebalanced onto it automatically\n", options.node);
  WarnOfFewVoters(*admin, Terminal());
  return status;
}

}  // namespace

void AddClusterAddNodeCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<AddNodeOptions>();
  CLI::App* add = cluster.add_subcommand(
      "add-node",
      "Add a metadata node and rebalance groups onto it, or undo an interrupted remove-replica");
  AddClusterLocationOptions(*add, &options->location);
  add->add_option("--node", options->node, "Id of the new node, never used before")->required();
  add->add_option("--address", options->address,
                  "host:port of its calls_listen, if the configuration does not list it")
      ->check(CheckUtf8Option);
  add->callback([options, exit_code] {
    const absl::Status status = AddNode(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
