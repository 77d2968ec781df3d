#include <optional>
#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/api/backup/start_job.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {
namespace {

std::optional<ApiError> PrepareBackup(const Call& call, pb::BackupJob& job) {
  if (call.records.FindText(kCurrentBackupStore).empty()) return InvalidRequest(kNoBackupStore);
  const std::string arn = call.input.Text("ResourceArn");
  const auto file_system = efs::FindFileSystem(call, arn);
  if (!file_system) return NotFound("File system", arn);
  if (file_system->state() != pb::EFS_AVAILABLE)
    return InvalidRequest(efs::NotAvailable(*file_system).message);
  job.set_file_system(file_system->id());
  const std::string full = call.input.Part("BackupOptions").Text("Full");
  if (!full.empty() && full != "enabled" && full != "disabled")
    return InvalidParameter("BackupOptions: Full must be enabled or disabled.");
  job.mutable_backup()->set_full(full == "enabled");
  pb::BackupOptions& options = *job.mutable_backup()->mutable_options();
  options = DefaultBackupOptions(call.input.Text("BackupVaultName"));
  if (auto error = RequireVault(call, options.vault())) return error;
  return ReadOptions(call, call.input, "CompleteWindowMinutes", options);
}

}  // namespace

ApiResult StartBackupJob(const Call& call) {
  return StartJob(call, backup_keys::kBackupJobs, PrepareBackup);
}

}  // namespace openefs::control::backup
