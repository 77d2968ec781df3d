// `openefs backup detach`: makes the cluster forget a store.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_admin.h"
#include "control/backup/service/import.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct DetachOptions {
  ClusterLocation location;
  std::string id;
};

absl::Status RunDetach(const DetachOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  const absl::StatusOr<pb::BackupStore> store = control::FindBackupStore(records, options.id);
  if (!store.ok()) return store.status();
  // The store's record goes last, so that an interrupted command can be repeated.
  OPENEFS_RETURN_IF_ERROR(control::ForgetRecoveryPoints(records, options.id));
  OPENEFS_RETURN_IF_ERROR(control::DetachBackupStore(records, options.id));
  // The job verify_backups may have adopted some of them again meanwhile.
  OPENEFS_RETURN_IF_ERROR(control::ForgetRecoveryPoints(records, options.id));
  SafePrintf("detached store %s; its backups remain in %s\n", options.id, store->location().url());
  SafePrintf("`openefs backup attach` makes them restorable again.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupDetachCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<DetachOptions>();
  CLI::App* command = backup.add_subcommand(
      "detach", "Forget a store and its recovery points. Deletes nothing in the store");
  command->add_option("id", options->id, "Id of the store, from `openefs backup stores`")
      ->required();
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunDetach(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
