// Serves the queues of backups, or of restores, round-robin: each round advances one job by one
// step, so a large file system does not hold up the others.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "control/backup/active_job.h"

namespace openefs::control {

class BackupQueueRunner : public Job {
 public:
  BackupQueueRunner(const char* queues, BackupJobServices services)
      : queues_(queues), services_(std::move(services)) {}

  int64_t interval_ms() const final;
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) final;

 private:
  // An error that is not worth a retry fails the job.
  virtual absl::Status Advance(ActiveBackupJob& job) = 0;
  // Dequeues a job that has ended.
  virtual absl::Status CleanUp(ActiveBackupJob& job) = 0;

  absl::Status Serve(JobContext& context, Draft& draft, const metadata::Record& record);

  const char* const queues_;  // the prefix of their keys
  const BackupJobServices services_;
  std::string cursor_;       // the last queue served in this pass
  bool progressed_ = false;  // in this pass
};

}  // namespace openefs::control
