// `openefs cluster upgrade`: all metadata hosts run a newer build, and its rules may take effect.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/cluster/membership/upgrade.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

absl::Status Upgrade(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(location);
  if (!admin.ok()) return admin.status();
  return control::UpgradeRules(
      *cluster->client, *admin, [](GroupId id, uint32_t before, uint32_t now) {
        if (now == before) {
          std::printf("group %u: feature version %u, the newest that all its replicas support\n",
                      id, now);
        } else {
          std::printf("group %u: feature version %u, upgraded from %u\n", id, now, before);
        }
      });
}

}  // namespace

void AddClusterUpgradeCommand(CLI::App& cluster, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* upgrade = cluster.add_subcommand(
      "upgrade", "Finalize an upgrade now, even a held one. You cannot downgrade afterwards");
  AddClusterLocationOptions(*upgrade, location.get());
  upgrade->callback([location, exit_code] {
    const absl::Status status = Upgrade(*location);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
