// `openefs backup delete`: deletes a recovery point. The others stay complete.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

struct BackupDeleteOptions : EfsOptions {
  std::string point;
};

absl::Status RunBackupDelete(EfsCalls& calls, const BackupDeleteOptions& options) {
  const std::string arn = RecoveryPointArn(calls, options.point);
  const auto deleted = calls.Call("DeleteRecoveryPoint", {{"RecoveryPointArn", arn}});
  if (!deleted.ok()) return deleted.status();
  if (!options.json)
    SafePrintf("deleted %s; its space is reclaimed in the background\n", options.point);
  return absl::OkStatus();
}

}  // namespace

void AddBackupDeleteCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupDeleteOptions>();
  CLI::App* command = backup.add_subcommand("delete", "Delete a recovery point");
  command->add_option("recovery-point", options->point, "Id or ARN, from `openefs backup list`")
      ->required();
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupDelete(calls, *options); });
  });
}

}  // namespace openefs::cli
