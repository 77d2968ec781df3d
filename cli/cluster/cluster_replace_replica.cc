// `openefs cluster replace-replica`: a new metadata replica takes the place of one that is lost.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/utf8_option.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "control/cluster/membership/metadata_places.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct ReplaceReplicaOptions {
  ClusterLocation location;
  NodeId node = 0;
  NodeId with = 0;
  std::string address;
};

absl::Status ReplaceReplica(const ReplaceReplicaOptions& options) {
  if (options.node == options.with) {
    return absl::InvalidArgumentError(
        "a replica that lost its data cannot reuse its id: --with needs a new one");
  }
  absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location, &Terminal());
  if (!admin.ok()) return admin.status();
  const std::string zone = admin->AzOf(options.node);
  if (zone.empty() && admin->AddressOf(options.node).empty()) {
    return absl::NotFoundError(absl::StrCat("there is no metadata node ", options.node));
  }
  absl::Status replaced = admin->Replace(options.node, options.with, options.address);
  if (!replaced.ok()) return replaced;
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  return control::LeaveMetadataPlace(records, zone);
}

int RunReplaceReplica(const ReplaceReplicaOptions& options) {
  if (const absl::Status status = ReplaceReplica(options); !status.ok()) return ReportError(status);
  std::printf("node %u has replaced node %u\n", options.with, options.node);
  return 0;
}

}  // namespace

void AddClusterReplaceReplicaCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<ReplaceReplicaOptions>();
  CLI::App* replace = cluster.add_subcommand(
      "replace-replica", "Replace a lost or retired metadata node with a new one");
  AddClusterLocationOptions(*replace, &options->location);
  replace->add_option("--node", options->node, "Id of the node to remove")->required();
  replace->add_option("--with", options->with, "Id of the new node, never used before")->required();
  replace
      ->add_option("--address", options->address,
                   "host:port of its calls_listen, if the configuration does not list it")
      ->check(CheckUtf8Option);
  replace->callback([options, exit_code] { *exit_code = RunReplaceReplica(*options); });
}

}  // namespace openefs::cli
