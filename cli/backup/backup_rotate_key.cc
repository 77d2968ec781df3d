// `openefs backup rotate-key`: replaces the recovery key of a store.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/repository/config.h"
#include "control/backup/repository/recovery_key.h"
#include "host/stores/store_cluster.h"
#include "host/stores/store_options.h"

namespace openefs::cli {
namespace {

struct RotateRecoveryKeyOptions {
  ClusterLocation location;
  BackupStoreOptions store;
  std::string new_key_file;
};

absl::StatusOr<std::string> RepositoryKeyOfCluster(const ClusterLocation& location,
                                                   const pb::RepositoryConfig& config) {
  OPENEFS_ASSIGN_OR_RETURN(const StoreCluster cluster, ConnectForStores(location));
  if (cluster.id != config.cluster_id())
    return absl::FailedPreconditionError(
        "the store belongs to another cluster: pass --recovery-key");
  metadata::RecordStore records(cluster.connection.client.get());
  OPENEFS_ASSIGN_OR_RETURN(const auto record, control::FindBackupStore(records, config.id()));
  OPENEFS_ASSIGN_OR_RETURN(const auto secrets,
                           metadata::OpenStoreSecrets(cluster.root_key.get(), record));
  return secrets.repository_key();
}

// An older copy would take the new key, while the store keeps the old one. Only the cluster can
// tell.
absl::Status CheckIsRightStore(const RotateRecoveryKeyOptions& options, control::ObjectStore& store,
                               const pb::StoreLocation& location, const std::string& id) {
  if (!options.store.recovery_key_file.empty()) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const StoreCluster cluster, ConnectForStores(options.location));
  const metadata::RecordStore records(cluster.connection.client.get());
  pb::BackupStore record;
  record.set_id(id);
  *record.mutable_location() = location;
  return control::MarksOfStore(store, records, record).CheckAllPlaces();
}

// The new key opens the store if the command is repeated after an interruption.
absl::StatusOr<std::string> RepositoryKeyOfFiles(const RotateRecoveryKeyOptions& options,
                                                 const pb::RepositoryConfig& config) {
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey old_key,
                           control::ReadRecoveryKey(options.store.recovery_key_file));
  const absl::StatusOr<SealingKey> new_key = control::ReadRecoveryKey(options.new_key_file);
  auto by_old = control::UnlockRepository(config, old_key);
  if (!new_key.ok()) return by_old;
  auto by_new = control::UnlockRepository(config, *new_key);
  if (by_old.ok() && by_new.ok())
    return absl::InvalidArgumentError("the new recovery key is the same as the old one");
  return by_old.ok() ? by_old : by_new;
}

absl::Status RunRotateRecoveryKey(const RotateRecoveryKeyOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const control::StoreAccess access, StoreAccessOf(options.store));
  const std::string& url = access.location.url();
  if (url.starts_with('/') && LiesIn(options.new_key_file, url))
    return absl::InvalidArgumentError("the recovery key must not be inside the store");
  OPENEFS_ASSIGN_OR_RETURN(const auto store,
                           control::ConnectToStore(access, std::make_shared<StopSignal>()));
  const absl::StatusOr<pb::RepositoryConfig> config = control::ReadRepositoryConfig(*store);
  if (absl::IsNotFound(config.status())) return absl::NotFoundError(url + " holds no backup store");
  if (!config.ok()) return config.status();
  OPENEFS_ASSIGN_OR_RETURN(const std::string repository_key,
                           options.store.recovery_key_file.empty()
                               ? RepositoryKeyOfCluster(options.location, *config)
                               : RepositoryKeyOfFiles(options, *config));
  OPENEFS_RETURN_IF_ERROR(CheckIsRightStore(options, *store, access.location, config->id()));
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey new_key,
                           control::ReadOrCreateRecoveryKey(options.new_key_file));
  OPENEFS_RETURN_IF_ERROR(control::RotateRecoveryKey(*store, *config, repository_key, new_key));
  OPENEFS_RETURN_IF_ERROR(CheckIsRightStore(options, *store, access.location, config->id()));
  SafePrintf("%s is now the recovery key of store %s. Keep a copy outside the cluster.\n",
             options.new_key_file, config->id());
  SafePrintf(
      "With an earlier copy or version of the store, the old key still decrypts all its "
      "backups.\nIf that key has leaked, set a new store.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupRotateKeyCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<RotateRecoveryKeyOptions>();
  CLI::App* command = backup.add_subcommand("rotate-key", "Replace the recovery key of a store");
  AddBackupStoreOptions(*command, &options->store);
  command->get_option("--recovery-key")
      ->required(false)
      ->description("File with the old key (default: the running cluster unlocks the store)");
  command
      ->add_option("--new-recovery-key", options->new_key_file,
                   "File with the new key; created if it is missing")
      ->required()
      ->check(NotEmpty);
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunRotateRecoveryKey(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
