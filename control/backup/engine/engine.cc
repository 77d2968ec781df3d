#include "control/backup/engine/engine.h"

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/restore_marks.h"
#include "control/backup/engine/step.h"
#include "control/backup/repository/pack_listing.h"

namespace openefs::control {

bool IsRetryableBackupError(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsUnknown(status) || absl::IsCancelled(status) ||
         absl::IsDeadlineExceeded(status) || absl::IsInternal(status);
}

absl::Status RecordDamageOfRestore(const BackupEngineContext& context, const RestoreTask& task,
                                   const PackReader& packs) {
  const std::set<std::string> damaged = packs.damaged_packs();
  if (damaged.empty()) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(context.repository.ReadManifest(task.point).status());
  // The store may be read-only.
  RecordDamagedPacks(context.repository, task.point.file_system, damaged).IgnoreError();
  return absl::OkStatus();
}

absl::StatusOr<pb::RestoreCheckpoint> RunRestoreStep(const BackupEngineContext& context,
                                                     const RestoreTask& task,
                                                     pb::RestoreCheckpoint checkpoint) {
  if (checkpoint.done()) return checkpoint;
  const absl::StatusOr<pb::BackupManifest> manifest = context.repository.ReadManifest(task.point);
  if (!manifest.ok()) return manifest.status();
  OPENEFS_RETURN_IF_ERROR(CheckRowFormat(*manifest));
  const auto step = task.directory.empty() ? RestoreFileSystemStep : RestoreFilesStep;
  const auto run = [&] { return step(context, task, *manifest, checkpoint); };
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t mark,
                           RunMarkedStep(context.job, context.fs_id, checkpoint.mark(), run));
  checkpoint.set_mark(mark);
  return checkpoint;
}

}  // namespace openefs::control
