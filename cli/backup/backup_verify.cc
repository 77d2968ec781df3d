// `openefs backup verify`: reads and authenticates all data of recovery points.
#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/progress_meter.h"
#include "cli/backup/store_options.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "control/repository/chunk_marker.h"
#include "control/repository/config.h"
#include "control/status/phrases.h"

namespace openefs::cli {
namespace {

struct VerifyOptions {
  BackupStoreOptions store;
  std::string selector;
};

using TreesById = std::map<std::string, pb::TreeEntry>;

// Prints a line for each point. Returns the number of damaged ones.
absl::StatusOr<uint64_t> VerifyTrees(const control::Repository& repository,
                                     const std::string& file_system, const TreesById& trees) {
  std::optional<ProgressMeter> meter;
  control::ChunkMarker marker(
      repository, file_system,
      {.read_data = true,
       .on_progress = [&meter](uint64_t rows, uint64_t bytes) { meter->Add(rows, bytes); }});
  uint64_t damaged = 0;
  for (const auto& [id, root] : trees) {
    meter.emplace("verifying " + id.substr(0, 8), root.rows(), root.data_bytes());
    const absl::Status status = marker.MarkTree(root);
    meter.reset();
    if (status.ok()) {
      SafePrintf("%s of %s: ok, %s\n", id, file_system, control::ByteSizeText(root.data_bytes()));
    } else if (!absl::IsDataLoss(status)) {
      return status;
    } else if (absl::IsNotFound(repository.ReadManifest({file_system, id}).status())) {
      SafePrintf("%s of %s: deleted meanwhile\n", id, file_system);
    } else {
      SafePrintf("%s of %s: DAMAGED: %s\n", id, file_system, std::string(status.message()));
      ++damaged;
    }
  }
  return damaged;
}

absl::Status RunVerify(const VerifyOptions& options) {
  const absl::StatusOr<control::UnlockedStore> store = UnlockStore(options.store);
  if (!store.ok()) return store.status();
  std::map<std::string, TreesById> file_systems;
  absl::Status status =
      ForEachManifest(store->repository, options.selector, [&](const pb::BackupManifest& manifest) {
        file_systems[manifest.file_system().id()][manifest.id()] = manifest.root();
        return absl::OkStatus();
      });
  if (file_systems.empty()) status.Update(absl::NotFoundError("the store has no recovery points"));
  for (const auto& [file_system, trees] : file_systems) {
    const absl::StatusOr<uint64_t> damaged = VerifyTrees(store->repository, file_system, trees);
    if (!damaged.ok()) return damaged.status();
    if (*damaged > 0) status.Update(absl::DataLossError("the store has damaged recovery points"));
  }
  for (const char* name : control::kConfigObjects) {
    status.Update(control::ReadConfigCopy(store->repository.store(), name).status());
  }
  return status;
}

}  // namespace

void AddBackupVerifyCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<VerifyOptions>();
  CLI::App* command = backup.add_subcommand(
      "verify", "Read and authenticate all data of recovery points, without a cluster");
  AddBackupStoreOptions(*command, &options->store);
  AddAsOfOption(*command, &options->store);
  command->add_option("point", options->selector,
                      "Id or ARN of a recovery point, or id of a file system (default: all)");
  command->callback([options, exit_code] {
    const absl::Status status = RunVerify(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
