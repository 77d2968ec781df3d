// `openefs backup policy`: automatic backups of a file system.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/download_notice.h"
#include "cli/output/safe_printf.h"
#include "control/backup/service/plans.h"

namespace openefs::cli {
namespace {

struct BackupPolicyOptions : EfsOptions {
  std::string file_system;
  std::string setting;
};

absl::Status PrintAutomaticBackupRules(EfsCalls& calls) {
  const auto plan = calls.Call("GetBackupPlan", {{"BackupPlanId", control::kAutomaticBackupPlan}});
  if (!plan.ok()) return plan.status();
  for (const boost::json::value& rule : plan->at("BackupPlan").at("Rules").as_array()) {
    const boost::json::value* lifecycle = rule.as_object().if_contains("Lifecycle");
    const std::string days = lifecycle == nullptr ? "" : TextOf(*lifecycle, "DeleteAfterDays");
    SafePrintf("%s: next run (UTC) %s, kept %s\n", TextOf(rule, "RuleName"),
               BackupTimeOf(rule, "NextExecutionDate"),
               days.empty() || days == "-1" ? "until deleted" : days + " days");
  }
  return absl::OkStatus();
}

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
  if (enabled) return PrintAutomaticBackupRules(calls);
  return absl::OkStatus();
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
