// `openefs cluster widen`: a cluster that has grown writes new data with the codes that its data
// nodes allow now. Somebody has to ask for it, because the cluster cannot shrink back afterwards.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "absl/strings/str_cat.h"
#include "cli/command.h"
#include "cli/roles/cluster_connection.h"
#include "cli/roles/report.h"
#include "control/bootstrap.h"
#include "control/placement_plan.h"
#include "control/system_client.h"

namespace openefs::cli {
namespace {

// A node that is away may never come back, and the new code would need it for ever.
absl::Status CheckDataNodesAreUp(const pb::ClusterMap& map) {
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() != pb::NODE_DOWN) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "data node ", node.node_id(), " is down: start it, or take it out (cluster remove)"));
  }
  return absl::OkStatus();
}

absl::Status Widen(const ClusterLocation& location) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  if (absl::Status up = CheckDataNodesAreUp(state->map()); !up.ok()) return up;
  const std::map<Pool, pb::Code> wider = control::FindWiderCodes(state->map());
  if (wider.empty()) std::printf("every pool has the widest code that its data nodes allow\n");
  for (const auto& [pool, code] : wider) {
    if (absl::Status done = control::WidenPool(*cluster->client, pool, code); !done.ok())
      return done;
    std::printf("%s: new data is written with %s\n", pool.Name().c_str(),
                pb::Code_Name(code).c_str());
  }
  return absl::OkStatus();
}

}  // namespace

void AddClusterWidenCommand(CLI::App& cluster, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* widen = cluster.add_subcommand(
      "widen",
      "Lets new data take less room, by the codes that the data nodes allow now. The cluster needs "
      "that many hosts from then on");
  AddClusterLocationOptions(*widen, location.get());
  widen->callback([location, exit_code] {
    const absl::Status status = Widen(*location);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
