// `openefs fs delete`: a file system goes with all its files.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/connection/efs_command.h"
#include "cli/input/command.h"

namespace openefs::cli {
namespace {

struct DeleteFsOptions : EfsOptions {
  std::string file_system;
  bool mounted = false;
};

absl::Status DeleteMountTargets(EfsCalls& calls, const std::string& id) {
  const auto targets = calls.List("DescribeMountTargets", "MountTargets",
                                  {{"FileSystemId", id}, {"WithAccessPoints", true}});
  if (!targets.ok()) return targets.status();
  for (const boost::json::value& target : *targets) {
    const auto deleted =
        calls.Call("DeleteMountTarget", {{"MountTargetId", target.at("MountTargetId")}});
    if (!deleted.ok()) return deleted.status();
  }
  return absl::OkStatus();
}

absl::Status Delete(EfsCalls& calls, const DeleteFsOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  if (options.mounted) {
    const auto record = calls.ReadFileSystem(*id);
    if (record.ok() && (record->replication_source() || record->replication_destination())) {
      return absl::FailedPreconditionError(*id +
                                           " replicates: run `openefs replication delete` first");
    }
    if (absl::Status deleted = DeleteMountTargets(calls, *id); !deleted.ok()) return deleted;
  }
  const auto deleted = calls.Call("DeleteFileSystem", {{"FileSystemId", *id}});
  if (!deleted.ok()) return deleted.status();
  if (!options.json) std::printf("%s is being deleted\n", id->c_str());
  return absl::OkStatus();
}

}  // namespace

void AddFsDeleteCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<DeleteFsOptions>();
  CLI::App* remove = fs.add_subcommand("delete", "Delete a file system and all its files");
  remove->add_option("file-system", options->file_system, "Id or name")->required();
  remove->add_flag("--mounted", options->mounted,
                   "Also delete its mount targets, disconnecting their clients");
  AddEfsOptions(*remove, options.get());
  remove->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Delete(calls, *options); });
  });
}

}  // namespace openefs::cli
