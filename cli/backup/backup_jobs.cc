// `openefs backup jobs`: backups and restores with their progress.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/table.h"
#include "common/return_if_error.h"

namespace openefs::cli {
namespace {

struct BackupJobsOptions : EfsOptions {
  std::string stop;
};

absl::Status RunBackupJobs(EfsCalls& calls, const BackupJobsOptions& options) {
  if (!options.stop.empty()) {
    OPENEFS_RETURN_IF_ERROR(calls.Call("StopBackupJob", {{"BackupJobId", options.stop}}).status());
  }
  boost::json::object all;
  Table table({"JOB", "KIND", "FILE SYSTEM", "CREATED (UTC)", "STATE", "PROGRESS"});
  for (const std::string kind : {"Restore", "Backup"}) {
    const auto jobs = calls.List("List" + kind + "Jobs", kind + "Jobs", {});
    if (!jobs.ok()) return jobs.status();
    all[kind + "Jobs"] = *jobs;
    for (const boost::json::value& job : *jobs) {
      table.Add({TextOf(job, kind + "JobId"), kind, IdInArn(job, "ResourceArn"),
                 BackupTimeOf(job, "CreationDate"), BackupJobState(job), BackupJobProgress(job)});
    }
  }
  if (options.json) {
    PrintJson(all);
  } else {
    table.Print();
  }
  return absl::OkStatus();
}

}  // namespace

void AddBackupJobsCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupJobsOptions>();
  CLI::App* command = backup.add_subcommand(
      "jobs", "Show the progress of backup and restore jobs, or stop a backup");
  command->add_option("--stop", options->stop, "Stop the backup job with this id");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupJobs(calls, *options); });
  });
}

}  // namespace openefs::cli
