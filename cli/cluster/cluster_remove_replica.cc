// `openefs cluster remove-replica`: a metadata node gives its groups away and goes.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "control/cluster/groups/draining.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/core/records/maintenance_record.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct RemoveReplicaOptions {
  ClusterLocation location;
  NodeId node = 0;
};

int RunRemoveReplica(const RemoveReplicaOptions& options) {
  absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location, &Terminal());
  if (!admin.ok()) return ReportError(admin.status());
  const std::string zone = admin->AzOf(options.node);
  if (zone.empty() && admin->AddressOf(options.node).empty()) {
    return ReportError(
        absl::NotFoundError(absl::StrCat("there is no metadata node ", options.node)));
  }
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return ReportError(cluster.status());
  metadata::RecordStore records(cluster->client.get());
  absl::Status status = absl::OkStatus();
  if (admin->IsHeard(options.node)) {
    status = control::CheckNoOtherMaintenance(records, [&](const auto& window) {
      return std::ranges::count(window.metadata_nodes(), options.node) > 0;
    });
  }
  if (status.ok()) status = control::DrainAndRemove(*admin, *cluster->client, options.node);
  // The next host of its zone that joins gets a replica.
  if (status.ok()) status = control::LeaveMetadataPlace(records, zone);
  if (!status.ok()) return ReportError(status);
  std::printf("node %u was removed from all groups; its process can be stopped\n", options.node);
  WarnOfFewVoters(*admin, Terminal());
  return 0;
}

}  // namespace

void AddClusterRemoveReplicaCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RemoveReplicaOptions>();
  CLI::App* remove =
      cluster.add_subcommand("remove-replica",
                             "Permanently remove a lost or retired metadata node from all groups. "
                             "A node added to its zone with add-node replaces it as a voter");
  AddClusterLocationOptions(*remove, &options->location);
  remove->add_option("--node", options->node, "Id of the node to remove")->required();
  remove->callback([options, exit_code] { *exit_code = RunRemoveReplica(*options); });
}

}  // namespace openefs::cli
