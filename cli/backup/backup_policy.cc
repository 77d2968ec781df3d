// `openefs backup policy`: automatic backups of a file system.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/download_notice.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

struct BackupPolicyOptions : EfsOptions {
  std::string file_system;
  std::string setting;
};

absl::Status RunBackupPolicy(EfsCalls& calls, const BackupPolicyOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  if (options.setting == "on") NoteBackupDownload(calls, *id, /*full=*/false);
  const char* status = options.setting == "on" ? "ENABLED" : "DISABLED";
  const auto reply = options.setting.empty()
                         ? calls.Call("DescribeBackupPolicy", {{"FileSystemId", *id}})
                         : calls.Call("PutBackupPolicy", {{"FileSystemId", *id},
                                                          {"BackupPolicy", {{"Status", status}}}});
  if (!reply.ok()) return reply.status();
  if (options.json) {
    PrintJson(*reply);
    return absl::OkStatus();
  }
  const bool enabled = TextOf(reply->at("BackupPolicy"), "Status") == "ENABLED";
  SafePrintf("automatic backups of %s are %s\n", *id, enabled ? "on" : "off");
  if (!enabled) return absl::OkStatus();
  const auto schedule = calls.Call("GetBackupSchedule", {});
  if (schedule.ok()) PrintBackupRules(*schedule);
  return schedule.status();
}

}  // namespace

void AddBackupPolicyCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupPolicyOptions>();
  CLI::App* command = backup.add_subcommand(
      "policy", "Show automatic backups of a file system, or turn them on or off");
  command->add_option("file-system", options->file_system, "Id or name")->required();
  command->add_option("setting", options->setting, "Turn them on or off")
      ->check(CLI::IsMember({"on", "off"}));
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupPolicy(calls, *options); });
  });
}

}  // namespace openefs::cli
