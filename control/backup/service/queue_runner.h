// Serves the queues of backups, or of restores. File systems take turns step by step, several at a
// time for each store.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "control/backup/service/active_job.h"
#include "control/core/scheduler/queued_job.h"

namespace openefs::control {

class BackupQueueRunner : public QueuedJob {
 public:
  BackupQueueRunner(const char* queues, BackupJobServices services)
      : queues_(queues), services_(std::move(services)) {}

  int64_t interval_ms() const final;

 private:
  // An error that is not worth a retry fails the job.
  virtual absl::Status Advance(ActiveBackupJob& job) = 0;
  // Dequeues a job that has ended.
  virtual absl::Status CleanUp(ActiveBackupJob& job) = 0;

  absl::Status Discover(JobContext& context) final;
  absl::StatusOr<Requeue> Serve(JobContext& context, const std::string& key, Backoff& pause);

  const char* const queues_;  // the prefix of their keys
  const BackupJobServices services_;
  uint64_t revision_ = UINT64_MAX;
};

}  // namespace openefs::control
