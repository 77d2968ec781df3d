// A full restore replays the rows of a recovery point as one transfer into a new file system.
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/step.h"
#include "control/backup/repository/read_queue.h"
#include "control/backup/repository/tree_reader.h"
#include "control/file_systems/transfer/change_writer.h"
#include "control/file_systems/transfer/lost_files.h"
#include "control/file_systems/transfer/transfer.h"

namespace openefs::control {
namespace {

// One batch is filled while the cluster applies another.
constexpr int kRestoreBatchRows = 4'096;
constexpr uint64_t kRestoreBatchBytes = uint64_t{16} << 20;

// One step's rows, from the tree through the read queue to the transfer.
class RowReplay {
 public:
  RowReplay(const BackupEngineContext& context, SnapshotCatalog* catalog, TreeReader* tree,
            pb::RestoreCheckpoint* checkpoint)
      : context_(context),
        tree_(*tree),
        checkpoint_(*checkpoint),
        writer_(&context.job.blobs, catalog, position_.transfer()) {}

  absl::Status Run() {
    const StepBudget budget(context_, *checkpoint_.mutable_progress());
    uint32_t shard = position_.shard();
    std::string key = ShardKeyPrefix(shard) + position_.cursor();
    do {
      OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry, tree_.Seek(SuccessorKey(key)));
      if (entry == nullptr || !entry->key().starts_with(ShardKeyPrefix(shard))) {
        key = ShardKeyPrefix(++shard);
        OPENEFS_RETURN_IF_ERROR(reads_.Add(
            {}, [this](const pb::TreeEntry&, const ChunkData&) { return Send(/*last=*/true); }));
      } else {
        key = entry->key();
        AddProgress(1, entry->data_bytes(), *checkpoint_.mutable_progress());
        OPENEFS_RETURN_IF_ERROR(reads_.Add(*entry, std::bind_front(&RowReplay::AddRow, this)));
      }
    } while (shard < ShardCount(context_.fs_id) && !budget.IsSpent());
    OPENEFS_RETURN_IF_ERROR(reads_.Drain());
    if (!batch_.rows().empty()) OPENEFS_RETURN_IF_ERROR(Send(/*last=*/false));
    return writer_.Finish();
  }

 private:
  // Damaged data becomes a lost extent, which gives its readers an I/O error.
  absl::Status AddRow(const pb::TreeEntry& entry, ChunkData data) {
    pb::ChangeRow& row = *batch_.add_rows() = RowOfEntry(entry);
    if (data.ok()) {
      row.set_data(*std::move(data));
    } else {
      pb::ExtentRecord extent;
      if (!extent.ParseFromString(row.value())) return data.status();
      extent.set_lost(true);
      row.set_value(extent.SerializeAsString());
      NoteDamage(data.status(), checkpoint_);
    }
    batch_bytes_ += row.value().size() + row.data().size();
    const bool is_full =
        batch_.rows_size() == kRestoreBatchRows || batch_bytes_ >= kRestoreBatchBytes;
    return is_full ? Send(/*last=*/false) : absl::OkStatus();
  }

  absl::Status Send(bool last) {
    const uint32_t shard = position_.shard();
    batch_.set_format(metadata::kChangeFormat);
    batch_.set_after(position_.cursor());
    batch_.set_next(batch_.rows().empty() ? batch_.after() : batch_.rows().rbegin()->key());
    batch_.set_last(last);
    position_.set_cursor(last ? "" : batch_.next());
    if (last) position_.set_shard(shard + 1);
    batch_bytes_ = 0;
    return writer_.Add(TransferContextOf(context_), shard, std::exchange(batch_, {}));
  }

  const BackupEngineContext& context_;
  TreeReader& tree_;
  pb::RestoreCheckpoint& checkpoint_;
  pb::RestorePosition& position_ = *checkpoint_.mutable_position();  // of the rows that were sent
  pb::ChangeBatch batch_;
  uint64_t batch_bytes_ = 0;
  ChangeWriter writer_;
  ReadQueue reads_{&tree_.packs()};
};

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
    OPENEFS_ASSIGN_OR_RETURN(const pb::LostData lost, transfer.Lost());
    OPENEFS_ASSIGN_OR_RETURN(*checkpoint.mutable_lost_files(),
                             FindLostFiles(TransferContextOf(context), metadata::kLiveState, lost));
    checkpoint.set_done(true);
    return catalog.Release(before.id, holder);
  }
  if (checkpoint.progress().rows() == 0) {
    const absl::StatusOr<bool> prepared = transfer.Prepare({.before = before});
    if (!prepared.ok() || !*prepared) return prepared.status();
  }
  TreeReader tree(context.repository, task.point.file_system, manifest.root());
  const absl::Status replayed = RowReplay(context, &catalog, &tree, &checkpoint).Run();
  OPENEFS_RETURN_IF_ERROR(RecordDamageOfRestore(context, task, tree.packs()));
  if (absl::IsDataLoss(replayed)) {
    return absl::DataLossError(absl::StrCat(
        replayed.message(), "; a restore of the path / saves the files that are still reachable"));
  }
  OPENEFS_RETURN_IF_ERROR(replayed);
  if (position.shard() == ShardsOfPoint(manifest)) position.set_phase(pb::RestorePosition::FINISH);
  return absl::OkStatus();
}

}  // namespace openefs::control
