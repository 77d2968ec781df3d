// `openefs snapshot create`: takes a snapshot of a file system.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/minutes.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct SnapshotCreateOptions : EfsOptions {
  std::string file_system;
  std::string name;
  std::string keep;
};

absl::Status RunSnapshotCreate(EfsCalls& calls, const SnapshotCreateOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::object members = {{"FileSystemId", *id}};
  if (!options.name.empty()) members["Name"] = options.name;
  int64_t minutes = 0;
  if (!options.keep.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(minutes, ParseRetentionMinutes(options.keep));
    members["RetainMinutes"] = minutes;
  }
  const auto snapshot = calls.Call("CreateSnapshot", members);
  if (!snapshot.ok()) return snapshot.status();
  if (options.json) {
    PrintJson(*snapshot);
  } else {
    SafePrintf("%s is available as .snapshot/%s\n", TextOf(*snapshot, "SnapshotId"),
               TextOf(*snapshot, "Name"));
    const auto created_s = snapshot->at("CreationTime").to_number<int64_t>();
    if (minutes != 0) PrintDeletionNotice("It", absl::FromUnixSeconds(created_s), minutes);
  }
  return absl::OkStatus();
}

}  // namespace

void AddSnapshotCreateCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotCreateOptions>();
  CLI::App* create = snapshot.add_subcommand("create", "Take a snapshot of a file system");
  create->add_option("file-system", options->file_system, "Id or name")->required();
  create->add_option("name", options->name, "Its name under .snapshot; default: manual-TIME")
      ->check(NotEmpty);
  create
      ->add_option("--keep", options->keep,
                   "Delete it after this time, such as 12h, 30d, 6mo or 1y")
      ->check(NotEmpty);
  AddEfsOptions(*create, options.get());
  AddAccountOption(*create, options.get());
  create->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return RunSnapshotCreate(calls, *options); });
  });
}

}  // namespace openefs::cli
