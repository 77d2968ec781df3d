// `openefs fs delete`: a file system goes with all its files.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/transfer/copy.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

struct DeleteFsOptions : EfsOptions {
  std::string file_system;
  bool mounted = false;
  bool yes = false;
};

absl::Status ConfirmFsDeletion(EfsCalls& calls, const std::string& id) {
  const boost::json::object which = {{"FileSystemId", id}};
  OPENEFS_ASSIGN_OR_RETURN(const auto found,
                           calls.List("DescribeFileSystems", "FileSystems", which));
  const boost::json::value& file_system = found.at(0);
  const boost::json::value& size = file_system.at("SizeInBytes");
  const auto snapshots = calls.List("DescribeSnapshots", "Snapshots", which);
  SafePrintf(
      "This permanently deletes %s with all its files and snapshots.\n"
      "  name           %s\n  size           %s\n  snapshots      %s\n  mount targets  %s\n",
      id, TextOf(file_system, "Name"),
      size.as_object().contains("Timestamp") ? BytesOf(size, "Value") : "unknown",
      snapshots.ok() ? std::to_string(snapshots->size()) : "unknown",
      TextOf(file_system, "NumberOfMountTargets"));
  return ConfirmByTyping("delete");
}

absl::Status Delete(EfsCalls& calls, const DeleteFsOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto record = calls.ReadFileSystem(*id);
  if (!record.ok() && !absl::IsNotFound(record.status())) return record.status();
  // Nobody is asked to confirm what DeleteFileSystem will refuse.
  OPENEFS_ASSIGN_OR_RETURN(
      const auto copies,
      calls.records().List(control::RunningCopiesOf(calls.account(), *id), "", 1));
  OPENEFS_ASSIGN_OR_RETURN(const auto first, calls.records().Read(efs_keys::FirstFileSystem()));
  const bool deletable =
      record.ok() && !record->deletion_protection() && copies.records.empty() && first.value != *id;
  const bool interactive = ::isatty(STDIN_FILENO) && ::isatty(STDOUT_FILENO) && !options.json;
  if (deletable && interactive && !options.yes)
    OPENEFS_RETURN_IF_ERROR(ConfirmFsDeletion(calls, *id));
  boost::json::object request = {{"FileSystemId", *id}};
  if (options.mounted) request.insert({{"EvenIfMounted", true}, {"WithMountTargets", true}});
  const auto deleted = calls.Call("DeleteFileSystem", request);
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
                   "Also delete its mount targets, and disconnect all its clients");
  remove->add_flag("--yes", options->yes, "Do not ask for confirmation on a terminal");
  AddEfsOptions(*remove, options.get());
  remove->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Delete(calls, *options); });
  });
}

}  // namespace openefs::cli
