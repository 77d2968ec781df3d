// What the steps of backups and restores share.
#pragma once

#include <cstdint>

#include "control/backup/engine/engine.h"
#include "control/backup/repository/pack_reader.h"
#include "control/file_systems/transfer/transfer_context.h"

namespace openefs::control {

class StepBudget {
 public:
  // Watches `progress`, which the step advances.
  StepBudget(const BackupEngineContext& context, const pb::BackupProgress& progress)
      : progress_(progress),
        clock_(context.job.clock),
        end_rows_(progress.rows() + context.step_rows),
        end_bytes_(progress.bytes() + context.step_bytes),
        end_ms_(clock_.MonotonicMs() + context.step_ms) {}

  bool IsFull() const { return progress_.rows() >= end_rows_ || progress_.bytes() >= end_bytes_; }
  bool IsSpent() const { return IsFull() || clock_.MonotonicMs() >= end_ms_; }

 private:
  const pb::BackupProgress& progress_;
  const Clock& clock_;
  const uint64_t end_rows_;
  const uint64_t end_bytes_;
  const int64_t end_ms_;
};

inline TransferContext TransferContextOf(const BackupEngineContext& context) {
  return {context.job.metadata, context.job.blobs, context.job.signal,
          context.fs_id,        context.home,      context.place_data};
}

// Lets the next backup heal what `packs` has met. NOT_FOUND: the point was deleted meanwhile.
absl::Status RecordDamageOfRestore(const BackupEngineContext& context, const RestoreTask& task,
                                   const PackReader& packs);

// The two kinds of RunRestoreStep.
absl::Status RestoreFileSystemStep(const BackupEngineContext& context, const RestoreTask& task,
                                   const pb::BackupManifest& manifest,
                                   pb::RestoreCheckpoint& checkpoint);
absl::Status RestoreFilesStep(const BackupEngineContext& context, const RestoreTask& task,
                              const pb::BackupManifest& manifest,
                              pb::RestoreCheckpoint& checkpoint);

}  // namespace openefs::control
