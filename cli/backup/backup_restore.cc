// `openefs backup restore`: restores a recovery point without overwriting anything.
#include <CLI/CLI.hpp>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <string>
#include <vector>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/access_notice.h"
#include "cli/output/safe_printf.h"
#include "common/return_if_error.h"
#include "metadata/client/source_ports.h"

namespace openefs::cli {
namespace {

struct BackupRestoreOptions : EfsOptions {
  std::string point;
  std::string into;
  std::string name;
  std::vector<std::string> paths;
  bool no_wait = false;
};

absl::Status RunBackupRestore(EfsCalls& calls, const BackupRestoreOptions& options) {
  const boost::json::array paths(options.paths.begin(), options.paths.end());
  boost::json::object where = {{"ItemsToRestore", boost::json::serialize(paths)},
                               {"Name", options.name}};
  if (options.into.empty()) {
    OPENEFS_RETURN_IF_ERROR(calls.FindKeys(options.location));
    where["newFileSystem"] = "true";
    where["SourcePorts"] = metadata::kPrivilegedPorts;
  } else {
    const auto id = calls.FindFileSystem(options.into);
    if (!id.ok()) return id.status();
    where["file-system-id"] = *id;
  }
  auto job = calls.Call(
      "StartRestoreJob",
      {{"RecoveryPointArn", RecoveryPointArn(calls, options.point)}, {"Metadata", where}});
  if (job.ok() && !options.no_wait) job = AwaitBackupJob(calls, *job);
  if (!job.ok()) return job.status();
  if (options.json) {
    PrintJson(*job);
  } else if (options.no_wait) {
    SafePrintf("job %s is queued; see `openefs backup jobs`\n", TextOf(*job, "RestoreJobId"));
  } else {
    const std::string id = IdInArn(*job, "CreatedResourceArn");
    SafePrintf("restored %s to %s:%s\n", BackupBytesOf(*job, "BytesTransferred"), id,
               TextOf(*job, "Directory"));
    const std::string account =
        options.account == efs_keys::kUsualAccount ? "" : " --account " + options.account;
    if (options.into.empty()) SafePrintf("Next: openefs mount-target create %s%s\n", id, account);
    PrintInheritedAccessNotice(calls, id);
  }
  return ReportLostFiles(*job);
}

}  // namespace

void AddBackupRestoreCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupRestoreOptions>();
  CLI::App* command = backup.add_subcommand(
      "restore", "Restore a recovery point to a new file system, or into a new directory");
  command->add_option("recovery-point", options->point, "Id or ARN, from `openefs backup list`")
      ->required();
  CLI::Option* into = command->add_option("--into", options->into,
                                          "Restore into a new directory of this file system");
  command->add_option("--name", options->name, "Name of the new file system")->excludes(into);
  command
      ->add_option("--path", options->paths, "Restore only this file or directory; can be repeated")
      ->allow_extra_args(false);
  command->add_flag("--no-wait", options->no_wait, "Return as soon as the job is queued");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupRestore(calls, *options); });
  });
}

}  // namespace openefs::cli
