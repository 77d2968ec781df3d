// `openefs replication protection`: whether a replication may overwrite a file system.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

struct ProtectionOptions : EfsOptions {
  std::string file_system;
  std::string setting;
};

absl::Status RunReplicationProtection(EfsCalls& calls, const ProtectionOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto updated = calls.Call(
      "UpdateFileSystemProtection",
      {{"FileSystemId", *id},
       {"ReplicationOverwriteProtection", options.setting == "on" ? "ENABLED" : "DISABLED"}});
  if (!updated.ok()) return updated.status();
  if (options.json) {
    PrintJson(*updated);
  } else {
    SafePrintf("overwrite protection of %s is %s\n", *id, options.setting);
  }
  return absl::OkStatus();
}

}  // namespace

void AddReplicationProtectionCommand(CLI::App& replication, int* exit_code) {
  auto options = std::make_shared<ProtectionOptions>();
  CLI::App* protection =
      replication.add_subcommand("protection", "Switch the overwrite protection of a file system");
  protection->add_option("file-system", options->file_system, "Id or name")->required();
  protection->add_option("setting", options->setting, "With off it may become a destination")
      ->required()
      ->check(CLI::IsMember({"on", "off"}));
  AddEfsOptions(*protection, options.get());
  AddAccountOption(*protection, options.get());
  protection->callback([options, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunReplicationProtection(calls, *options); });
  });
}

}  // namespace openefs::cli
