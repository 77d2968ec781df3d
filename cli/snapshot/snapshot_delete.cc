// `openefs snapshot delete`: deletes a snapshot.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

struct SnapshotDeleteOptions : EfsOptions {
  std::string file_system;
  std::string snapshot;
};

absl::Status RunSnapshotDelete(EfsCalls& calls, const SnapshotDeleteOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto deleted =
      calls.Call("DeleteSnapshot", {{"FileSystemId", *id}, {"SnapshotId", options.snapshot}});
  if (deleted.ok() && !options.json)
    SafePrintf("%s is deleted; its space is freed in the background\n", options.snapshot);
  return deleted.status();
}

}  // namespace

void AddSnapshotDeleteCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotDeleteOptions>();
  CLI::App* remove = snapshot.add_subcommand("delete", "Delete a snapshot");
  remove->add_option("file-system", options->file_system, "Id or name")->required();
  remove->add_option("snapshot", options->snapshot, "Id or name")->required();
  AddEfsOptions(*remove, options.get());
  AddAccountOption(*remove, options.get());
  remove->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return RunSnapshotDelete(calls, *options); });
  });
}

}  // namespace openefs::cli
