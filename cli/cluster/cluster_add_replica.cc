// `openefs cluster add-replica`: one more metadata replica for the system group and group 1.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/utf8_option.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct AddOptions {
  ClusterLocation location;
  NodeId node = 0;
  std::string address;
};

int RunAddReplica(const AddOptions& options) {
  absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location, &Terminal());
  if (!admin.ok()) return ReportError(admin.status());
  const absl::Status status = admin->Add(options.node, options.address);
  if (!status.ok()) return ReportError(status);
  std::printf("node %u is a voter of groups 0 and 1\n", options.node);
  return 0;
}

}  // namespace

void AddClusterAddReplicaCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<AddOptions>();
  CLI::App* add = cluster.add_subcommand(
      "add-replica", "Add a metadata node as a voter of groups 0 and 1, once it has caught up");
  AddClusterLocationOptions(*add, &options->location);
  add->add_option("--node", options->node, "Id of a new node, or of one added with add-node")
      ->required();
  add->add_option("--address", options->address,
                  "host:port of its calls_listen, if the configuration does not list it")
      ->check(CheckUtf8Option);
  add->callback([options, exit_code] { *exit_code = RunAddReplica(*options); });
}

}  // namespace openefs::cli
