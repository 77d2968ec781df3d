// `openefs backup verify`: checks that recovery points restore.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "cli/input/command.h"
#include "cli/input/store_flags.h"
#include "cli/output/progress_meter.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/verify.h"
#include "control/backup/repository/config.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_options.h"

namespace openefs::cli {
namespace {

struct VerifyOptions {
  BackupStoreOptions store;
  std::string selector;
  std::string share = "1/1";
};

absl::Status ParseVerifyShare(const std::string& text, control::VerifyTask& task) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &task.share) ||
      !absl::SimpleAtoi(parts[1], &task.shares) || task.share == 0 || task.share > task.shares) {
    return absl::InvalidArgumentError("--share must be N/M with N from 1 to M, such as 3/7: " +
                                      text);
  }
  --task.share;
  return absl::OkStatus();
}

// Prints a line for each bad file.
absl::StatusOr<pb::VerifyCheckpoint> RunVerifySteps(const control::Repository& repository,
                                                    control::VerifyTask task,
                                                    const pb::TreeEntry& root) {
  ProgressMeter meter("verifying " + task.point.id.substr(0, 8), root.rows(), root.data_bytes());
  task.on_file = [&](const std::string& path, bool damaged) {
    meter.ClearLine();
    SafePrintf("%s: %s: %s\n", task.point.id, damaged ? "damaged" : "not backed up", path);
  };
  pb::VerifyCheckpoint checkpoint;
  while (!checkpoint.done()) {
    OPENEFS_ASSIGN_OR_RETURN(checkpoint, control::RunVerifyStep(repository, task, checkpoint));
    meter.Set(checkpoint.progress().rows(), checkpoint.progress().bytes());
  }
  return checkpoint;
}

// Prints the result. False: the point is damaged. `task` remembers the last intact point.
absl::StatusOr<bool> VerifyPoint(const control::Repository& repository,
                                 const pb::BackupManifest& manifest, control::VerifyTask& task) {
  if (task.point.file_system != manifest.file_system().id()) task.verified_point.clear();
  task.point = {manifest.file_system().id(), manifest.id()};
  const std::string name = task.point.id + " of " + task.point.file_system;
  const auto result = RunVerifySteps(repository, task, manifest.root());
  if (absl::IsNotFound(result.status())) {
    SafePrintf("%s: deleted meanwhile\n", name);
    return true;
  }
  if (!result.ok()) return result.status();
  if (!result->damage().empty()) {
    SafePrintf("%s: DAMAGED: %s\n", name, result->damage());
    if (result->damage_unrecorded())
      SafePrintf("The store refused a record of the damage. Run `openefs backup create --full`.\n");
    return false;
  }
  task.verified_point = task.point.id;
  const uint64_t lost = manifest.lost_files().count();
  SafePrintf("%s: %s, %s\n", name,
             lost == 0 ? "ok" : "PARTIAL, without " + control::Counted(lost, "unreadable file"),
             control::ByteSizeText(manifest.root().data_bytes()));
  return true;
}

absl::Status RunVerify(const VerifyOptions& options) {
  control::VerifyTask task;
  OPENEFS_RETURN_IF_ERROR(ParseVerifyShare(options.share, task));
  const absl::StatusOr<control::UnlockedStore> store = UnlockStore(options.store);
  if (!store.ok()) return store.status();
  bool all_intact = true;
  absl::Status status = ForEachManifest(
      store->repository, options.selector, Terminal(), [&](const pb::BackupManifest& manifest) {
        const absl::StatusOr<bool> intact = VerifyPoint(store->repository, manifest, task);
        all_intact &= intact.value_or(true);
        return intact.status();
      });
  if (task.point.id.empty()) status.Update(absl::NotFoundError("the store has no recovery points"));
  if (!all_intact) status.Update(absl::DataLossError("the store has damaged recovery points"));
  for (const char* name : control::kConfigObjects) {
    status.Update(control::ReadConfigCopy(store->repository.store(), name).status());
  }
  return status;
}

}  // namespace

void AddBackupVerifyCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<VerifyOptions>();
  CLI::App* command =
      backup.add_subcommand("verify", "Check that recovery points restore, without a cluster");
  AddBackupStoreOptions(*command, &options->store);
  AddAsOfOption(*command, &options->store);
  command->add_option("point", options->selector,
                      "Id or ARN of a recovery point, or a file system (default: all)");
  command
      ->add_option("--share", options->share,
                   "Check all metadata, but read only the Nth of M parts of the data")
      ->type_name("N/M");
  command->callback([options, exit_code] {
    const absl::Status status = RunVerify(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
