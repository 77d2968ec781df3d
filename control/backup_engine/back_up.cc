// A backup starts with the tree of its base. Each step merges the next part of the change stream
// into that tree, so a checkpoint is only a root and a cursor.
#include <algorithm>
#include <future>
#include <utility>

#include "common/log.h"
#include "common/return_if_error.h"
#include "control/backup_engine/point_rows.h"
#include "control/backup_engine/step.h"
#include "control/repository/tree_writer.h"
#include "control/transfer/read_changes.h"

namespace openefs::control {
namespace {

// Of keys and values, which extended attributes can make large.
constexpr size_t kMaxBufferedRowBytes = size_t{16} << 20;
// Each row of an incremental backup may cost the commit a read from the store.
constexpr uint64_t kMaxIncrementalStepRows = 4'096;

pb::BackupCheckpoint FallBackToFull(const BackupTask& task, const absl::Status& reason) {
  Log(LogLevel::kWarning, "control.backup.base_unusable",
      {{"point", task.base_point}, {"error", reason.ToString()}});
  pb::BackupCheckpoint checkpoint;
  checkpoint.set_started(true);
  return checkpoint;
}

absl::Status ChooseBase(const Repository& repository, const BackupTask& task,
                        pb::BackupCheckpoint& checkpoint) {
  checkpoint.set_started(true);
  if (task.base_point.empty() || task.base_snapshot == metadata::kEmptyState)
    return absl::OkStatus();
  const auto base = repository.ReadManifest({task.file_system, task.base_point});
  absl::Status usable = base.ok() ? CheckRowFormat(*base) : base.status();
  if (IsRetryableBackupError(usable)) return usable;
  if (usable.ok()) {
    checkpoint.set_incremental(true);
    *checkpoint.mutable_root() = base->root();
  } else {
    checkpoint = FallBackToFull(task, usable);
  }
  return absl::OkStatus();
}

std::future<absl::StatusOr<pb::ChangeBatch>> StartReading(const BackupEngineContext& context,
                                                          const BackupTask& task,
                                                          const pb::BackupCheckpoint& checkpoint) {
  ChangeRange range{.shard = checkpoint.shard(),
                    .from = checkpoint.incremental() ? task.base_snapshot : metadata::kEmptyState,
                    .to = task.snapshot,
                    .after = checkpoint.cursor()};
  range.max_rows = std::min<uint64_t>(range.max_rows, context.step_rows);
  range.max_data_bytes = std::min(range.max_data_bytes, context.step_bytes);
  return std::async(std::launch::async, ReadChanges, TransferContextOf(context), std::move(range));
}

// Reads the next batch from the cluster while it compresses the current one.
absl::Status CopyChanges(BackupEngineContext context, const BackupTask& task,
                         pb::BackupCheckpoint& checkpoint, TreeWriter& tree) {
  if (checkpoint.incremental())
    context.step_rows = std::min(context.step_rows, kMaxIncrementalStepRows);
  pb::BackupProgress& progress = *checkpoint.mutable_progress();
  const StepBudget budget(context, progress);
  for (auto next = StartReading(context, task, checkpoint); next.valid();) {
    const absl::StatusOr<pb::ChangeBatch> batch = next.get();
    if (!batch.ok()) return batch.status();
    const std::string prefix = ShardKeyPrefix(checkpoint.shard());
    for (const pb::ChangeRow& row : batch->rows()) AddProgress(1, row.data().size(), progress);
    checkpoint.set_cursor(batch->last() ? "" : batch->next());
    if (batch->last()) checkpoint.set_shard(checkpoint.shard() + 1);
    checkpoint.set_done(checkpoint.shard() == ShardCount(context.fs_id));
    if (!checkpoint.done() && !budget.IsSpent() && tree.buffered_bytes() < kMaxBufferedRowBytes) {
      next = StartReading(context, task, checkpoint);
    }
    for (const pb::ChangeRow& row : batch->rows()) {
      OPENEFS_RETURN_IF_ERROR(row.deleted()
                                  ? tree.Delete(prefix + row.key())
                                  : tree.Put(prefix + row.key(), row.value(), row.data()));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<pb::BackupCheckpoint> RunBackupStep(const BackupEngineContext& context,
                                                   const BackupTask& task,
                                                   pb::BackupCheckpoint checkpoint) {
  if (checkpoint.done()) return checkpoint;
  if (!checkpoint.started())
    OPENEFS_RETURN_IF_ERROR(ChooseBase(context.repository, task, checkpoint));
  if (checkpoint.incremental() && task.base_snapshot == metadata::kEmptyState) {
    return FallBackToFull(task, absl::NotFoundError("the base snapshot is gone"));
  }
  TreeWriter tree(context.repository, task.file_system);
  const absl::Status copied = CopyChanges(context, task, checkpoint, tree);
  if (absl::IsNotFound(copied) && checkpoint.incremental()) return FallBackToFull(task, copied);
  if (!copied.ok()) return copied;
  absl::StatusOr<pb::TreeEntry> root = tree.Commit(checkpoint.root());
  if (absl::IsDataLoss(root.status()) && checkpoint.incremental())
    return FallBackToFull(task, root.status());
  if (!root.ok()) return root.status();
  *checkpoint.mutable_root() = *std::move(root);
  checkpoint.mutable_progress()->set_stored_bytes(checkpoint.progress().stored_bytes() +
                                                  tree.stored_bytes());
  return checkpoint;
}

absl::Status PublishBackup(const Repository& repository, const pb::BackupCheckpoint& checkpoint,
                           pb::BackupManifest manifest) {
  if (!checkpoint.done()) return absl::FailedPreconditionError("the backup is incomplete");
  *manifest.mutable_root() = checkpoint.root();
  manifest.set_row_format(metadata::kChangeFormat);
  manifest.mutable_file_system()->clear_data_keys();
  return repository.WriteManifest(manifest);
}

}  // namespace openefs::control
