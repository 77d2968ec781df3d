// The background jobs behind the AWS Backup API (docs/internals/background-jobs.md).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

struct BackupJobServices {
  RootKeyPtr root_key;  // may be null
  std::function<absl::StatusOr<metadata::DataHome>(FileSystemId)> find_home;
  uint64_t step_rows = 0;  // between checkpoints; 0: the engine's default
};

std::unique_ptr<Job> MakeEnableBackupsJob();
std::unique_ptr<Job> MakeScheduleBackupsJob();
std::unique_ptr<Job> MakeRunBackupsJob(BackupJobServices services);
std::unique_ptr<Job> MakeRunRestoresJob(BackupJobServices services);
std::unique_ptr<Job> MakeExpireBackupsJob(RootKeyPtr root_key = nullptr);
std::unique_ptr<Job> MakeVerifyBackupsJob(RootKeyPtr root_key);
std::unique_ptr<Job> MakeReportBackupsJob();
std::unique_ptr<Job> MakePruneBackupsJob(RootKeyPtr root_key);

}  // namespace openefs::control
