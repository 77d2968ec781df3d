// `openefs cluster widen`: a cluster that has grown writes new data with the codes that its data
// nodes allow now. Somebody has to ask for it, because the cluster cannot shrink back afterwards.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "control/cluster/membership/data_node_admin.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

absl::Status Widen(const ClusterLocation& location) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  const auto wider = control::WidenPools(*cluster->client);
  if (!wider.ok()) return wider.status();
  if (wider->empty()) std::printf("every pool has the widest code that its data nodes allow\n");
  for (const auto& [pool, code] : *wider) {
    SafePrintf("%s: new data is written with %s\n", pool.Name(), pb::Code_Name(code));
  }
  return absl::OkStatus();
}

}  // namespace

void AddClusterWidenCommand(CLI::App& cluster, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* widen = cluster.add_subcommand(
      "widen",
      "Write new data with the widest erasure codes that the data nodes allow. This saves space, "
      "but the cluster needs that many hosts from then on");
  AddClusterLocationOptions(*widen, location.get());
  widen->callback([location, exit_code] {
    const absl::Status status = Widen(*location);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
