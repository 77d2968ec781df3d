// `openefs backup create`: backs up a file system now.
#include <CLI/CLI.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/output/download_notice.h"
#include "cli/output/minutes.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct BackupCreateOptions : EfsOptions {
  std::string file_system;
  std::string vault = "Default";
  std::string keep;
  int64_t keep_days = 0;
  bool full = false;
  bool no_wait = false;
};

// 0: for ever.
absl::StatusOr<int64_t> BackupRetentionDays(const BackupCreateOptions& options) {
  if (options.keep.empty()) return options.keep_days;
  OPENEFS_ASSIGN_OR_RETURN(const int64_t minutes, ParseRetentionMinutes(options.keep));
  if (minutes % kMinutesInDay == 0) return minutes / kMinutesInDay;
  return absl::InvalidArgumentError(
      "backups are kept for whole days, such as 90d or 6mo, but --keep is " +
      SpellMinutes(minutes));
}

absl::Status RunBackupCreate(EfsCalls& calls, const BackupCreateOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const int64_t days, BackupRetentionDays(options));
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::object request = {{"ResourceArn", *id}, {"BackupVaultName", options.vault}};
  if (days != 0) request["Lifecycle"].emplace_object()["DeleteAfterDays"] = days;
  if (options.full) request["BackupOptions"].emplace_object()["Full"] = "enabled";
  NoteBackupDownload(calls, *id, options.full);
  auto job = calls.Call("StartBackupJob", request);
  if (job.ok() && !options.no_wait) job = AwaitBackupJob(calls, *job);
  if (!job.ok()) return job.status();
  if (options.json) {
    PrintJson(*job);
  } else if (options.no_wait) {
    SafePrintf("job %s is queued; see `openefs backup jobs`\n", TextOf(*job, "BackupJobId"));
  } else {
    SafePrintf("recovery point %s: %s of file data, %s copied\n", IdInArn(*job, "RecoveryPointArn"),
               BackupBytesOf(*job, "BackupSizeInBytes"), BackupBytesOf(*job, "BytesTransferred"));
  }
  if (days != 0 && !options.json) {
    const auto created_s = job->at("CreationDate").to_number<int64_t>();
    PrintDeletionNotice("The backup", absl::FromUnixSeconds(created_s), days * kMinutesInDay);
  }
  return ReportLostFiles(*job);
}

}  // namespace

void AddBackupCreateCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupCreateOptions>();
  CLI::App* command = backup.add_subcommand("create", "Back up a file system now");
  command->add_option("file-system", options->file_system, "Id or name")->required();
  command->add_option("--vault", options->vault, "Backup vault")->capture_default_str();
  command
      ->add_option("--keep-days", options->keep_days,
                   "Delete it after so many days (default: never)")
      ->check(CLI::Range(1, 36'500));
  command->add_option("--keep", options->keep, "Delete it after this time, such as 90d, 6mo or 7y")
      ->check(NotEmpty)
      ->excludes("--keep-days");
  command->add_flag("--full", options->full,
                    "Copy everything, and share no data with earlier backups");
  command->add_flag("--no-wait", options->no_wait, "Return as soon as the job is queued");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupCreate(calls, *options); });
  });
}

}  // namespace openefs::cli
