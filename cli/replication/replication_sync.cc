// `openefs replication sync` and `resume`: wait until the destination has every write made so far.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"
#include "cli/replication/sync_progress.h"
#include "common/return_if_error.h"

namespace openefs::cli {
namespace {

struct ReplicationSyncOptions : EfsOptions {
  std::string file_system;
};

absl::Status RunReplicationSync(EfsCalls& calls, const char* action,
                                const ReplicationSyncOptions& options) {
  OPENEFS_RETURN_IF_ERROR(calls.FindKeys(options.location));
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto requested = calls.Call(action, {{"FileSystemId", *id}});
  if (!requested.ok()) return requested.status();
  const auto replication =
      AwaitSync(calls, *id, requested->at("RequestedMs").to_number<uint64_t>());
  if (!replication.ok()) return replication.status();
  if (options.json) {
    PrintJson(*replication);
  } else {
    SafePrintf("%s has all writes from before this command\n",
               TextOf(replication->at("Destinations").at(0), "FileSystemId"));
  }
  return absl::OkStatus();
}

void AddSyncingCommand(CLI::App* command, const char* action, int* exit_code) {
  auto options = std::make_shared<ReplicationSyncOptions>();
  command->add_option("file-system", options->file_system, "Id or name of either side")->required();
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, action, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunReplicationSync(calls, action, *options); });
  });
}

}  // namespace

void AddReplicationSyncCommand(CLI::App& replication, int* exit_code) {
  AddSyncingCommand(
      replication.add_subcommand("sync", "Sync now, and wait until the destination has caught up"),
      "SyncReplication", exit_code);
}

void AddReplicationResumeCommand(CLI::App& replication, int* exit_code) {
  AddSyncingCommand(
      replication.add_subcommand(
          "resume",
          "Sync a paused replica again; its newer data stays in .snapshot/before-resume-*"),
      "ResumeReplication", exit_code);
}

}  // namespace openefs::cli
