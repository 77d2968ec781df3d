// A backup or restore during one step. Every change of its record is conditional on the version
// that was read, so a process that has lost its lease, or missed a StopBackupJob, records nothing.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "control/backup/engine/engine.h"
#include "control/backup/service/jobs.h"
#include "control/core/records/draft.h"
#include "proto/backup.pb.h"

namespace openefs::control {

class ActiveBackupJob {
 public:
  // Changes the job, and other records in the same transaction. An error changes nothing.
  using Change = absl::FunctionRef<absl::Status(Draft&, pb::BackupJob&)>;

  ActiveBackupJob(JobContext& context, const BackupJobServices& services, pb::BackupJob record,
                  uint64_t now_ms)
      : context_(context),
        services_(services),
        records_(&context.metadata, context.signal),
        record_(std::move(record)),
        now_ms_(now_ms),
        began_ms_(context.clock.MonotonicMs()) {}

  const pb::BackupJob& record() const { return record_; }
  JobContext& context() { return context_; }
  metadata::RecordStore& records() { return records_; }
  uint64_t NowMs() const;  // the cluster's time

  // These return ABORTED if another process has changed the job.
  absl::Status SaveProgress(Change change);
  absl::Status SaveOutcome(pb::BackupJob::State state, const std::string& message);
  absl::Status Dequeue(absl::FunctionRef<void(Draft&)> clean_up);

  // NOT_FOUND: it is gone or being deleted.
  absl::StatusOr<pb::EfsFileSystem> FindFileSystem(Draft& draft) const;
  absl::StatusOr<Repository> OpenStore();
  absl::StatusOr<BackupEngineContext> EngineFor(const pb::EfsFileSystem& file_system,
                                                const Repository& repository);

 private:
  absl::Status Save(Change change);

  JobContext& context_;
  const BackupJobServices& services_;
  metadata::RecordStore records_;
  pb::BackupJob record_;
  const uint64_t now_ms_;  // at the monotonic time `began_ms_`
  const int64_t began_ms_;
};

}  // namespace openefs::control
