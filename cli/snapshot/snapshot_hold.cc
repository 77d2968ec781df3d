// `openefs snapshot hold` and `release`: a held snapshot neither expires nor can be deleted.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "control/file_systems/snapshots/catalog.h"

namespace openefs::cli {
namespace {

struct SnapshotHoldOptions : EfsOptions {
  std::string file_system;
  std::string snapshot;
  std::string holder;
};

absl::Status ChangeHold(EfsCalls& calls, const SnapshotHoldOptions& options, bool holds) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  // Errors and listings name a holder with its prefix.
  const std::string prefix = control::kUserHolderPrefix;
  const std::string holder =
      options.holder.substr(options.holder.starts_with(prefix) ? prefix.size() : 0);
  OPENEFS_ASSIGN_OR_RETURN(
      const auto reply,
      calls.Call(holds ? "HoldSnapshot" : "ReleaseSnapshot",
                 {{"FileSystemId", id}, {"SnapshotId", options.snapshot}, {"Holder", holder}}));
  if (options.json) {
    PrintJson(reply);
  } else {
    SafePrintf("%s is %s by %s\n", options.snapshot, std::string(holds ? "held" : "not held"),
               holder);
  }
  return absl::OkStatus();
}

void AddHoldCommand(CLI::App& command, bool holds, int* exit_code) {
  auto options = std::make_shared<SnapshotHoldOptions>();
  command.add_option("file-system", options->file_system, "Id or name")->required();
  command.add_option("snapshot", options->snapshot, "Id or name")->required();
  command.add_option("holder", options->holder, "Name of the hold")->required();
  AddEfsOptions(command, options.get());
  AddAccountOption(command, options.get());
  command.callback([options, holds, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return ChangeHold(calls, *options, holds); });
  });
}

}  // namespace

void AddSnapshotHoldCommands(CLI::App& snapshot, int* exit_code) {
  AddHoldCommand(*snapshot.add_subcommand("hold", "Keep a snapshot from expiry and deletion"),
                 /*holds=*/true, exit_code);
  AddHoldCommand(*snapshot.add_subcommand("release", "Remove a hold from a snapshot"),
                 /*holds=*/false, exit_code);
}

}  // namespace openefs::cli
