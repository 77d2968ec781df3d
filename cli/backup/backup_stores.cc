// `openefs backup stores`: lists the backup stores of the cluster.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/table.h"
#include "control/backup/engine/stores.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

absl::Status RunListStores(const ClusterLocation& location) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  const auto stores = control::ListBackupStores(records);
  if (!stores.ok()) return stores.status();
  const absl::StatusOr<metadata::Record> current = records.Read(control::kCurrentBackupStore);
  if (!current.ok()) return current.status();
  Table table({"ID", "STATE", "LOCATION", "ENDPOINT"});
  for (const pb::BackupStore& store : *stores) {
    const char* state = store.read_only() ? "attached" : "previous";
    if (store.id() == current->value) state = "current";
    table.Add({store.id(), state, store.location().url(), store.location().endpoint()});
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddBackupStoresCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<ClusterLocation>();
  CLI::App* command = backup.add_subcommand("stores", "List the cluster's backup stores");
  AddClusterLocationOptions(*command, options.get());
  command->callback([options, exit_code] {
    const absl::Status status = RunListStores(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
