// A full restore replays the rows of a recovery point as one transfer into a new file system.
#include <algorithm>
#include <future>
#include <utility>

#include "common/return_if_error.h"
#include "control/backup_engine/point_rows.h"
#include "control/backup_engine/step.h"
#include "control/repository/tree_reader.h"
#include "control/transfer/transfer.h"

namespace openefs::control {
namespace {

// Two batches are in memory at a time.
constexpr uint64_t kRestoreBatchRows = 4'096;
constexpr uint64_t kRestoreBatchBytes = uint64_t{16} << 20;

absl::StatusOr<pb::ChangeBatch> ReadStoredBatch(TreeReader& tree,
                                                const pb::RestorePosition& position,
                                                uint64_t max_rows) {
  const std::string prefix = ShardKeyPrefix(position.shard());
  pb::ChangeBatch batch;
  batch.set_format(metadata::kChangeFormat);
  batch.set_after(position.cursor());
  batch.set_next(position.cursor());
  for (uint64_t rows = 0, bytes = 0; rows < max_rows && bytes < kRestoreBatchBytes; ++rows) {
    const absl::StatusOr<const pb::TreeEntry*> entry =
        tree.Seek(SuccessorKey(prefix + batch.next()));
    if (!entry.ok()) return entry.status();
    batch.set_last(*entry == nullptr || !(*entry)->key().starts_with(prefix));
    if (batch.last()) break;
    absl::StatusOr<std::string> data = tree.ReadData(**entry);
    if (!data.ok()) return data.status();
    pb::ChangeRow& row = *batch.add_rows();
    row.set_key((*entry)->key().substr(prefix.size()));
    row.set_value((*entry)->value());
    row.set_data(*std::move(data));
    batch.set_next(row.key());
    bytes += row.value().size() + row.data().size();
  }
  return batch;
}

// Reads the next batch from the store while the cluster applies the current one.
absl::Status ReplayRows(const BackupEngineContext& context, const pb::BackupManifest& manifest,
                        const Transfer& transfer, pb::RestoreCheckpoint& checkpoint) {
  pb::RestorePosition& position = *checkpoint.mutable_position();
  pb::BackupProgress& progress = *checkpoint.mutable_progress();
  const StepBudget budget(context, progress);
  TreeReader tree(context.repository, manifest.file_system().id(), manifest.root());
  std::future<absl::Status> writing;
  do {
    auto batch = ReadStoredBatch(tree, position, std::min(kRestoreBatchRows, context.step_rows));
    if (!batch.ok()) return batch.status();
    const uint32_t shard = position.shard();
    for (const pb::ChangeRow& row : batch->rows()) AddProgress(1, row.data().size(), progress);
    position.set_cursor(batch->last() ? "" : batch->next());
    if (batch->last()) position.set_shard(shard + 1);
    if (writing.valid()) OPENEFS_RETURN_IF_ERROR(writing.get());
    writing = std::async(std::launch::async, &Transfer::Write, &transfer, shard, *std::move(batch));
  } while (position.shard() < ShardsOfPoint(manifest) && !budget.IsSpent());
  return writing.get();
}

absl::Status BeginFullRestore(const BackupEngineContext& context,
                              const pb::BackupManifest& manifest,
                              pb::RestoreCheckpoint& checkpoint) {
  if (ShardCount(context.fs_id) != ShardsOfPoint(manifest)) {
    return absl::InvalidArgumentError("the destination's shard count differs from the backup's");
  }
  const absl::StatusOr<uint64_t> number = NextTransferNumber(TransferContextOf(context));
  if (!number.ok()) return number.status();
  checkpoint.mutable_position()->set_transfer(*number);
  checkpoint.mutable_position()->set_phase(pb::RestorePosition::COPY);
  checkpoint.mutable_progress()->set_total_rows(manifest.root().rows());
  checkpoint.mutable_progress()->set_total_bytes(manifest.root().data_bytes());
  return absl::OkStatus();
}

}  // namespace

absl::Status RestoreFileSystemStep(const BackupEngineContext& context, const RestoreTask& task,
                                   const pb::BackupManifest& manifest,
                                   pb::RestoreCheckpoint& checkpoint) {
  pb::RestorePosition& position = *checkpoint.mutable_position();
  if (position.phase() == pb::RestorePosition::START)
    return BeginFullRestore(context, manifest, checkpoint);
  SnapshotCatalog catalog(&context.job.metadata, context.job.signal, task.account,
                          task.destination);
  Transfer transfer(TransferContextOf(context), &catalog, position.transfer());
  const std::string holder = "restore/" + task.job;
  const NewSnapshot before{
      .id = SnapshotIdFor(holder), .origin = pb::EfsSnapshot::RESTORE, .hold = {holder}};

  if (position.phase() == pb::RestorePosition::FINISH) {
    if (checkpoint.progress().rows() != manifest.root().rows())
      return absl::DataLossError("the backup has rows outside its shards");
    OPENEFS_RETURN_IF_ERROR(transfer.Commit());
    checkpoint.set_done(true);
    return catalog.Release(before.id, holder);
  }
  if (checkpoint.progress().rows() == 0) {
    const absl::StatusOr<bool> prepared = transfer.Prepare({.before = before});
    if (!prepared.ok() || !*prepared) return prepared.status();
  }
  OPENEFS_RETURN_IF_ERROR(ReplayRows(context, manifest, transfer, checkpoint));
  if (position.shard() == ShardsOfPoint(manifest)) position.set_phase(pb::RestorePosition::FINISH);
  return absl::OkStatus();
}

}  // namespace openefs::control
