// A backup starts with the tree of its base. Each step merges the next part of the change stream
// into that tree, so a checkpoint is little more than a root and a cursor. At the end the tree's
// packs are compared with the store. If some are lost, a second pass stores their extents again.
#include <algorithm>
#include <future>
#include <set>
#include <utility>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/backup/engine/namespace_balance.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/step.h"
#include "control/backup/engine/writer_fence.h"
#include "control/backup/repository/marker_set.h"
#include "control/backup/repository/pack_listing.h"
#include "control/backup/repository/tree_reader.h"
#include "control/backup/repository/tree_writer.h"
#include "control/file_systems/transfer/lost_files.h"
#include "control/file_systems/transfer/read_changes.h"
#include "metadata/contract/lost_data.h"

namespace openefs::control {
namespace {

// Of keys and values, which extended attributes can make large.
constexpr size_t kMaxBufferedRowBytes = size_t{16} << 20;
// Each row of an incremental backup may cost the commit a read from the store.
constexpr uint64_t kMaxIncrementalStepRows = 16'384;
// A backup that keeps finding damage first repairs its tree, then starts again, and then fails.
constexpr uint32_t kMaxTreeRepairs = 2;
constexpr uint32_t kMaxDamageFound = 3;

class BackupStep {
 public:
  BackupStep(BackupEngineContext context, const BackupTask& task, pb::BackupCheckpoint* checkpoint)
      : context_(std::move(context)), task_(task), checkpoint_(*checkpoint) {}

  absl::Status Run() {
    OPENEFS_ASSIGN_OR_RETURN(const bool resumes, Resume());
    std::future<absl::Status> announced = std::async(std::launch::async, [this] {
      metadata::RecordStore records(&context_.job.metadata, context_.job.signal);
      return AnnounceWriter(records, repository_, task_.file_system);
    });
    if (!resumes) {
      OPENEFS_RETURN_IF_ERROR(announced.get());
      OPENEFS_RETURN_IF_ERROR(Begin());
    }
    const absl::Status status = Advance();
    if (resumes) OPENEFS_RETURN_IF_ERROR(announced.get());
    if (absl::IsNotFound(status) && checkpoint_.incremental()) return StartFull(status);
    if (!absl::IsDataLoss(status) || source_failed_) return status;
    checkpoint_.set_damage_found(checkpoint_.damage_found() + 1);
    return checkpoint_.damage_found() > kMaxDamageFound ? status : StartFull(status);
  }

 private:
  // False: the checkpoint is new, of other snapshots, or revoked.
  absl::StatusOr<bool> Resume() {
    if (!checkpoint_.started()) return false;
    const bool has_base = task_.base_snapshot != metadata::kEmptyState &&
                          checkpoint_.base_snapshot_uuid() == task_.base_snapshot_uuid;
    if (checkpoint_.snapshot_uuid() == task_.snapshot_uuid &&
        (has_base || !checkpoint_.incremental())) {
      for (const std::string& marker : {checkpoint_.marker(), SparedMarker(checkpoint_)}) {
        checkpoint_.set_marker(marker);
        OPENEFS_ASSIGN_OR_RETURN(const bool exists, markers_.Contains(marker));
        if (exists) return true;
      }
    }
    Log(LogLevel::kWarning, "control.backup.restarted", {{"file_system", task_.file_system}});
    return false;
  }

  absl::Status Begin() {
    checkpoint_.Clear();
    checkpoint_.set_started(true);
    checkpoint_.set_snapshot_uuid(task_.snapshot_uuid);
    checkpoint_.set_marker(NewObjectId());
    OPENEFS_RETURN_IF_ERROR(markers_.Add(checkpoint_.marker()));
    if (task_.base_point.empty() || task_.base_snapshot == metadata::kEmptyState)
      return absl::OkStatus();
    const absl::Status based = UseBase();
    return based.ok() || IsRetryableBackupError(based) ? based : StartFull(based);
  }

  absl::Status UseBase() {
    OPENEFS_ASSIGN_OR_RETURN(const pb::BackupManifest base,
                             repository_.ReadManifest({task_.file_system, task_.base_point}));
    OPENEFS_RETURN_IF_ERROR(CheckRowFormat(base));
    if (base.snapshot_uuid().empty() || base.snapshot_uuid() != task_.base_snapshot_uuid)
      return absl::NotFoundError("the point is of an earlier release, or of another snapshot");
    checkpoint_.set_incremental(true);
    checkpoint_.set_base_snapshot_uuid(base.snapshot_uuid());
    *checkpoint_.mutable_root() = base.root();
    checkpoint_.set_imbalance(base.imbalance());
    *checkpoint_.mutable_retry() = base.lost().ranges();
    return absl::OkStatus();
  }

  absl::Status StartFull(const absl::Status& reason) {
    Log(LogLevel::kWarning, "control.backup.base_unusable",
        {{"point", task_.base_point}, {"error", reason.ToString()}});
    const pb::BackupCheckpoint old = std::exchange(checkpoint_, {});
    checkpoint_.set_started(true);
    checkpoint_.set_snapshot_uuid(old.snapshot_uuid());
    checkpoint_.set_marker(old.marker());
    checkpoint_.set_damage_found(old.damage_found());
    return absl::OkStatus();
  }

  absl::Status ChooseGeneration() {
    if (checkpoint_.generation() == 0) {
      OPENEFS_ASSIGN_OR_RETURN(const PackListing packs, ListPacks(repository_, task_.file_system));
      checkpoint_.set_generation(packs.NextGeneration());
    }
    tree_.RaiseGeneration(checkpoint_.generation());
    return absl::OkStatus();
  }

  absl::Status Advance() {
    OPENEFS_RETURN_IF_ERROR(ChooseGeneration());
    if (checkpoint_.incremental())
      context_.step_rows = std::min(context_.step_rows, kMaxIncrementalStepRows);
    if (!HasPassEnded()) {
      OPENEFS_RETURN_IF_ERROR(checkpoint_.repairing() ? RepairExtents() : CopyChanges());
      const auto balance = [this](const pb::TreeEntry& row, int sign) {
        checkpoint_.set_imbalance(
            AddToImbalance(checkpoint_.imbalance(), context_.fs_id, row, sign));
      };
      OPENEFS_ASSIGN_OR_RETURN(*checkpoint_.mutable_root(),
                               tree_.Commit(checkpoint_.root(), balance));
      pb::BackupProgress& progress = *checkpoint_.mutable_progress();
      progress.set_stored_bytes(progress.stored_bytes() + tree_.stored_bytes());
    }
    return HasPassEnded() ? EndPass() : absl::OkStatus();
  }

  // Reads the next batch from the cluster while it compresses the current one.
  absl::Status CopyChanges() {
    const auto start_reading = [this] {
      ChangeRange range = NextRows();
      if (checkpoint_.incremental()) {
        range.from = task_.base_snapshot;
        range.from_id = task_.base_snapshot_id;
        range.retry = checkpoint_.retry();
      }
      return std::async(std::launch::async, ReadChanges, TransferContextOf(context_), range);
    };
    const StepBudget budget(context_, *checkpoint_.mutable_progress());
    for (auto next = start_reading(); next.valid();) {
      const uint32_t shard = checkpoint_.shard();
      const absl::StatusOr<pb::ChangeBatch> batch = next.get();
      OPENEFS_RETURN_IF_ERROR(MovePast(batch));
      if (MayContinue(budget)) next = start_reading();
      OPENEFS_RETURN_IF_ERROR(Store(shard, *batch));
    }
    return absl::OkStatus();
  }

  absl::Status RepairExtents() {
    OPENEFS_ASSIGN_OR_RETURN(
        const UnhealthyPacks unhealthy,
        FindUnhealthyPacks(repository_, task_.file_system, checkpoint_.root()));
    TreeReader stored(repository_, task_.file_system, checkpoint_.root());
    const StepBudget budget(context_, *checkpoint_.mutable_progress());
    do {
      OPENEFS_RETURN_IF_ERROR(RepairNext(stored, unhealthy.data));
    } while (MayContinue(budget));
    return absl::OkStatus();
  }

  // Skips a healthy extent, or reads a run of extents in `packs` from the snapshot.
  absl::Status RepairNext(TreeReader& stored, const std::set<std::string>& packs) {
    const uint32_t shard = checkpoint_.shard();
    const std::string prefix = ShardKeyPrefix(shard);
    const std::string extents(1, static_cast<char>(metadata::ChangeTag::kExtent));
    if (checkpoint_.cursor().empty()) checkpoint_.set_cursor(extents);
    OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry,
                             stored.Seek(SuccessorKey(prefix + checkpoint_.cursor())));
    if (entry == nullptr || !entry->key().starts_with(prefix + extents)) {
      MoveToNextShard();
      return absl::OkStatus();
    }
    if (!packs.contains(entry->chunk().pack())) {
      const pb::ChangeRow row = RowOfEntry(*entry);
      metadata::NoteLostExtent(row, checkpoint_.mutable_lost());
      checkpoint_.set_cursor(row.key());
      return absl::OkStatus();
    }
    ChangeRange range = NextRows();
    uint32_t run = 0;
    for (; run < range.max_rows && entry != nullptr && packs.contains(entry->chunk().pack());
         ++run) {
      OPENEFS_ASSIGN_OR_RETURN(entry, stored.Seek(SuccessorKey(entry->key())));
    }
    range.max_rows = run;
    const absl::StatusOr<pb::ChangeBatch> batch = ReadChanges(TransferContextOf(context_), range);
    OPENEFS_RETURN_IF_ERROR(MovePast(batch));
    return Store(shard, *batch);
  }

  absl::Status EndPass() {
    checkpoint_.clear_retry();
    OPENEFS_ASSIGN_OR_RETURN(
        const UnhealthyPacks unhealthy,
        FindUnhealthyPacks(repository_, task_.file_system, checkpoint_.root()));
    if (unhealthy.empty()) {
      OPENEFS_ASSIGN_OR_RETURN(
          *checkpoint_.mutable_lost_files(),
          FindLostFiles(TransferContextOf(context_), task_.snapshot, checkpoint_.lost()));
      checkpoint_.set_done(true);
      return absl::OkStatus();
    }
    const std::string pack = PackName(
        task_.file_system, *(unhealthy.nodes.empty() ? unhealthy.data : unhealthy.nodes).begin());
    if (!unhealthy.nodes.empty() || checkpoint_.damage_found() >= kMaxTreeRepairs)
      return InObject(pack, absl::DataLossError("missing or damaged"));
    Log(LogLevel::kWarning, "control.backup.repairing", {{"pack", pack}});
    checkpoint_.set_damage_found(checkpoint_.damage_found() + 1);
    checkpoint_.set_repairing(true);
    checkpoint_.set_shard(0);
    checkpoint_.clear_lost();  // the pass meets every extent
    return absl::OkStatus();
  }

  ChangeRange NextRows() const {
    ChangeRange range{
        .shard = checkpoint_.shard(), .to = task_.snapshot, .after = checkpoint_.cursor()};
    range.max_rows = std::min<uint64_t>(range.max_rows, context_.step_rows);
    range.max_data_bytes = std::min(range.max_data_bytes, context_.step_bytes);
    range.to_id = task_.snapshot_id;
    range.allow_lost = true;
    range.record_key = task_.record_key;
    return range;
  }

  absl::Status MovePast(const absl::StatusOr<pb::ChangeBatch>& batch) {
    source_failed_ = !batch.ok();
    if (source_failed_) return batch.status();
    for (const pb::ChangeRow& row : batch->rows()) {
      AddProgress(1, row.data().size(), *checkpoint_.mutable_progress());
      metadata::NoteLostExtent(row, checkpoint_.mutable_lost());
    }
    checkpoint_.set_cursor(batch->next());
    if (batch->last()) MoveToNextShard();
    return absl::OkStatus();
  }

  void MoveToNextShard() {
    checkpoint_.set_shard(checkpoint_.shard() + 1);
    checkpoint_.clear_cursor();
  }

  absl::Status Store(uint32_t shard, const pb::ChangeBatch& batch) {
    const std::string prefix = ShardKeyPrefix(shard);
    for (const pb::ChangeRow& row : batch.rows()) {
      OPENEFS_RETURN_IF_ERROR(row.deleted()
                                  ? tree_.Delete(prefix + row.key())
                                  : tree_.Put(prefix + row.key(), row.value(), row.data()));
    }
    return absl::OkStatus();
  }

  bool HasPassEnded() const { return checkpoint_.shard() == ShardCount(context_.fs_id); }
  bool MayContinue(const StepBudget& budget) const {
    return !HasPassEnded() && !budget.IsSpent() && tree_.buffered_bytes() < kMaxBufferedRowBytes;
  }

  BackupEngineContext context_;
  const BackupTask& task_;
  pb::BackupCheckpoint& checkpoint_;
  const Repository& repository_ = context_.repository;
  const MarkerSet markers_ = BackupMarkers(repository_, task_.file_system);
  TreeWriter tree_{repository_, task_.file_system};
  bool source_failed_ = false;  // the error is the cluster's, and not the store's
};

}  // namespace

absl::StatusOr<pb::BackupCheckpoint> RunBackupStep(const BackupEngineContext& context,
                                                   const BackupTask& task,
                                                   pb::BackupCheckpoint checkpoint) {
  if (!checkpoint.done()) OPENEFS_RETURN_IF_ERROR(BackupStep(context, task, &checkpoint).Run());
  return checkpoint;
}

}  // namespace openefs::control
