// `openefs backup take-over`: lifts the fence that another writer has caused in a store.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/import.h"
#include "host/stores/store_cluster.h"

namespace openefs::cli {
namespace {

struct TakeOverOptions {
  ClusterLocation location;
  std::string id;
};

absl::Status RunBackupTakeOver(const TakeOverOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const StoreCluster cluster, ConnectForStores(options.location));
  metadata::RecordStore records(cluster.connection.client.get());
  OPENEFS_ASSIGN_OR_RETURN(const auto store, control::FindBackupStore(records, options.id));
  if (store.read_only())
    return absl::FailedPreconditionError("backup store " + options.id + " is attached read-only");
  OPENEFS_ASSIGN_OR_RETURN(const auto repository,
                           control::OpenBackupStore(records, options.id, cluster.root_key.get(),
                                                    std::make_shared<StopSignal>()));
  OPENEFS_RETURN_IF_ERROR(control::TakeOverBackupStore(records, repository, options.id));
  SafePrintf("this cluster now expires and prunes the backups in %s\n", store.location().url());
  SafePrintf("Points that it did not know have no expiry; see `openefs backup list`.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupTakeOverCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<TakeOverOptions>();
  CLI::App* command = backup.add_subcommand("take-over",
                                            "Resume deleting old backups after a recovery or a "
                                            "clone. Stop other copies of the cluster first");
  command->add_option("id", options->id, "Id of the store, from `openefs cluster status`")
      ->required();
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunBackupTakeOver(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
