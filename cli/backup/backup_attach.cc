// `openefs backup attach`: makes another cluster's recovery points restorable here.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "host/stores/store_cluster.h"
#include "cli/backup/store_commands.h"
#include "host/stores/store_options.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/return_if_error.h"
#include "control/backup/service/import.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

struct AttachOptions {
  ClusterLocation location;
  BackupStoreOptions store;
};

// A copy has the same id, but may have other points.
bool IsOwnStore(const pb::BackupStore& known, const pb::StoreLocation& location) {
  return !known.read_only() && known.location().url() == location.url() &&
         known.location().endpoint() == location.endpoint();
}

absl::Status RunAttach(const AttachOptions& options) {
  const absl::StatusOr<control::StoreAccess> access = PermanentStoreAccess(options.store);
  if (!access.ok()) return access.status();
  const auto store = control::UnlockStore(*access, options.store.recovery_key_file);
  if (!store.ok()) return store.status();
  const absl::StatusOr<StoreCluster> cluster = ConnectForStores(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->connection.client.get());
  const auto known = control::FindBackupStore(records, store->config.id());
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  const bool is_own = known.ok() && IsOwnStore(*known, access->location);
  if (!is_own)
    OPENEFS_RETURN_IF_ERROR(control::AttachBackupStore(records, cluster->root_key.get(), *store));
  uint64_t imported = 0;
  const absl::Status status =
      ForEachManifest(store->repository, "", [&](const pb::BackupManifest& manifest) {
        absl::Status result = control::ImportRecoveryPoint(records, store->config.id(), manifest,
                                                           /*attached=*/!is_own);
        if (result.ok()) ++imported;
        return result;
      });
  SafePrintf("attached store %s %s, with %s\n", store->config.id(),
             std::string(is_own ? "as this cluster's own" : "read-only"),
             control::Counted(imported, "recovery point"));
  return status;
}

}  // namespace

absl::Status RunBackupAttach(const ClusterLocation& location, const BackupStoreOptions& store) {
  return RunAttach({location, store});
}

void AddBackupAttachCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<AttachOptions>();
  CLI::App* command = backup.add_subcommand(
      "attach",
      "Import the recovery points of another cluster's store, read-only. Repeat it for newer ones");
  AddBackupStoreOptions(*command, &options->store);
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunAttach(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
