#include "control/backup/engine/verify.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/engine.h"
#include "control/backup/engine/point_paths.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/repository/pack_index.h"
#include "control/backup/repository/pack_listing.h"
#include "control/backup/repository/read_queue.h"
#include "metadata/contract/lost_data.h"
#include "metadata/contract/stream_check.h"

namespace openefs::control {
namespace {

class VerifyStep {
 public:
  VerifyStep(const Repository& repository, const VerifyTask& task,
             const pb::BackupManifest& manifest, pb::VerifyCheckpoint* checkpoint)
      : repository_(repository), task_(task), manifest_(manifest), checkpoint_(*checkpoint) {}

  absl::Status Run() {
    const absl::Status checked = CheckRows();
    const bool tree_is_damaged = absl::IsDataLoss(checked);
    if (!tree_is_damaged) OPENEFS_RETURN_IF_ERROR(checked);
    OPENEFS_RETURN_IF_ERROR(reads_.Drain());
    std::set<std::string> packs = packs_->damaged_packs();
    if (tree_is_damaged) {
      checkpoint_.clear_damage();  // this matters more than damaged files
      NoteDamage(checked, checkpoint_);
      checkpoint_.set_done(true);
      // The tree must be no base for another, unless the fault is that of its file system.
      if (manifest_.imbalance() == 0) packs.insert(manifest_.root().chunk().pack());
    }
    if (!checkpoint_.damage().empty()) OPENEFS_RETURN_IF_ERROR(RecordDamage(packs));
    OPENEFS_RETURN_IF_ERROR(ReportFiles(damaged_files_, /*damaged=*/true));
    return ReportFiles(lost_files_, /*damaged=*/false);
  }

 private:
  absl::Status Begin() {
    checkpoint_.set_checksum_key(NewObjectId());
    progress_.set_total_rows(manifest_.root().rows());
    progress_.set_total_bytes(manifest_.root().data_bytes());
    OPENEFS_ASSIGN_OR_RETURN(const auto root, FindPointInode(inodes_, kRootInode));
    if (!root.has_value()) return absl::DataLossError("the backup has no root directory");
    if (!HasPackIndex(manifest_.root())) return absl::OkStatus();
    const auto unhealthy = FindUnhealthyPacks(repository_, file_system_, manifest_.root());
    checkpoint_.set_packs_healthy(unhealthy.ok() && unhealthy->empty());
    if (!absl::IsDataLoss(unhealthy.status())) return unhealthy.status();
    NoteDamage(unhealthy.status(), checkpoint_);
    return absl::OkStatus();
  }

  // What decides which data is read.
  absl::Status LoadSelection() {
    if (!checkpoint_.packs_healthy()) {
      OPENEFS_ASSIGN_OR_RETURN(listing_, ListPacks(repository_, file_system_));
      const auto unhealthy = FindUnhealthyPacks(repository_, file_system_, manifest_.root());
      if (IsRetryableBackupError(unhealthy.status())) return unhealthy.status();
      if (unhealthy.ok()) listing_->damaged.insert(unhealthy->data.begin(), unhealthy->data.end());
    }
    if (task_.verified_point.empty() || task_.verified_point == task_.point.id)
      return absl::OkStatus();
    const auto verified = repository_.ReadManifest({file_system_, task_.verified_point});
    if (verified.ok()) verified_.emplace(repository_, file_system_, verified->root());
    return IsRetryableBackupError(verified.status()) ? verified.status() : absl::OkStatus();
  }

  // DATA_LOSS: the tree is damaged or inconsistent.
  absl::Status CheckRows() {
    if (checkpoint_.checksum_key().empty()) OPENEFS_RETURN_IF_ERROR(Begin());
    OPENEFS_RETURN_IF_ERROR(LoadSelection());
    metadata::TreeChecksum checksum(fs_, checkpoint_.checksum_key(), checkpoint_.checksum());
    const uint64_t first_row = progress_.rows();
    const uint64_t first_byte = checkpoint_.read_bytes();
    do {
      OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry,
                               rows_.Seek(SuccessorKey(checkpoint_.cursor())));
      if (entry == nullptr) return End();
      OPENEFS_RETURN_IF_ERROR(CheckRow(*entry, checksum));
      AddProgress(1, entry->data_bytes(), progress_);
      checkpoint_.set_cursor(entry->key());
      checkpoint_.set_checksum(checksum.sum());
    } while (progress_.rows() - first_row < task_.step_rows &&
             checkpoint_.read_bytes() - first_byte < task_.step_bytes);
    return absl::OkStatus();
  }

  absl::Status End() {
    checkpoint_.set_done(true);
    if (checkpoint_.checksum() == 0 && progress_.rows() == progress_.total_rows())
      return absl::OkStatus();
    return absl::DataLossError(
        "the backup is inconsistent: its names, inodes and data do not match");
  }

  absl::Status CheckRow(const pb::TreeEntry& entry, metadata::TreeChecksum& checksum) {
    const std::string prefix = entry.key().substr(0, kShardKeyBytes);
    const uint32_t shard = FromBigEndian(prefix);
    if (shard >= ShardCount(fs_))
      return absl::DataLossError("the backup has rows outside its shards");
    const pb::ChangeRow row = RowOfEntry(entry);
    const auto key = metadata::ParseChangeKey(row.key()).value_or(metadata::ChangeKey());
    const bool needs_inode =
        key.tag == metadata::ChangeTag::kExtent || key.tag == metadata::ChangeTag::kDirentByCookie;
    if (needs_inode && std::exchange(inode_number_, key.inode) != key.inode) {
      OPENEFS_ASSIGN_OR_RETURN(inode_, FindPointInode(inodes_, key.inode));
    }
    const std::string& previous = checkpoint_.cursor();
    const absl::Status checked = metadata::CheckStreamedRow(
        {.shard = ShardId(fs_, shard),
         .row = row,
         .data_bytes = entry.data_bytes(),
         .previous_key = previous.starts_with(prefix) ? StreamKeyOf(previous) : "",
         .inode = needs_inode && inode_.has_value() ? &*inode_ : nullptr},
        checksum);
    if (!checked.ok()) return absl::DataLossError(checked.message());
    const InodeId file = needs_inode && inode_.has_value() && inode_->nlink() > 0 ? key.inode : 0;
    if (entry.has_chunk()) return CheckData(entry, file);
    if (task_.on_file && file > checkpoint_.last_lost_inode() && metadata::IsLostExtent(row)) {
      checkpoint_.set_last_lost_inode(file);
      lost_files_.insert(file);
    }
    return absl::OkStatus();
  }

  // `file` is 0 if the extent belongs to none with a name.
  absl::Status CheckData(const pb::TreeEntry& entry, InodeId file) {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_selected, IsSelected(entry));
    if (!is_selected) return absl::OkStatus();
    checkpoint_.set_read_bytes(checkpoint_.read_bytes() + entry.data_bytes());
    return reads_.Add(entry, [this, file](const pb::TreeEntry&, const ChunkData& data) {
      NoteDamage(data.status(), checkpoint_);
      if (!data.ok() && file > checkpoint_.last_damaged_inode()) {
        checkpoint_.set_last_damaged_inode(file);
        damaged_files_.insert(file);
      }
      return absl::OkStatus();
    });
  }

  // A suspect pack is read in every share, so that known damage stays reported.
  absl::StatusOr<bool> IsSelected(const pb::TreeEntry& entry) {
    const pb::ChunkRef& chunk = entry.chunk();
    if (listing_.has_value() && !listing_->IsHealthy(chunk.pack())) return true;
    if (FromBigEndian(chunk.pack().substr(0, sizeof(uint64_t))) % task_.shares != task_.share)
      return false;
    if (!verified_.has_value()) return true;
    const absl::StatusOr<const pb::TreeEntry*> other = verified_->Find(entry.key());
    if (!other.ok() && !absl::IsDataLoss(other.status())) return other.status();
    return !other.ok() || *other == nullptr ||
           (*other)->SerializeAsString() != entry.SerializeAsString();
  }

  absl::Status RecordDamage(const std::set<std::string>& packs) {
    // A point that was deleted and pruned meanwhile looks damaged.
    OPENEFS_RETURN_IF_ERROR(repository_.ReadManifest(task_.point).status());
    if (!RecordDamagedPacks(repository_, file_system_, packs).ok())
      checkpoint_.set_damage_unrecorded(true);
    return absl::OkStatus();
  }

  absl::Status ReportFiles(const std::set<InodeId>& files, bool damaged) {
    OPENEFS_ASSIGN_OR_RETURN(const auto paths, FindPointPaths(inodes_, ShardCount(fs_), files));
    for (const auto& [inode, path] : paths) {
      if (damaged) AddLostFile(path, *checkpoint_.mutable_damaged_files());
      if (task_.on_file) task_.on_file(path, damaged);
    }
    return absl::OkStatus();
  }

  const Repository& repository_;
  const VerifyTask& task_;
  const pb::BackupManifest& manifest_;
  pb::VerifyCheckpoint& checkpoint_;
  pb::BackupProgress& progress_ = *checkpoint_.mutable_progress();
  const std::string& file_system_ = task_.point.file_system;
  // Any id with the right number of shards.
  const FileSystemId fs_ =
      IsShardCount(ShardsOfPoint(manifest_)) ? MakeShardedId(1, ShardsOfPoint(manifest_)) : 1;

  const std::shared_ptr<PackReader> packs_ =
      std::make_shared<PackReader>(repository_, file_system_);
  TreeReader rows_{packs_, manifest_.root()};
  TreeReader inodes_{packs_, manifest_.root()};
  std::optional<TreeReader> verified_;
  std::optional<PackListing> listing_;  // unless all packs are healthy

  InodeId inode_number_ = 0;
  std::optional<pb::InodeRecord> inode_;
  std::set<InodeId> damaged_files_;
  std::set<InodeId> lost_files_;
  ReadQueue reads_{packs_.get()};
};

}  // namespace

absl::StatusOr<pb::VerifyCheckpoint> RunVerifyStep(const Repository& repository,
                                                   const VerifyTask& task,
                                                   pb::VerifyCheckpoint checkpoint) {
  if (task.share >= task.shares) return absl::InvalidArgumentError("there is no such share");
  if (checkpoint.done()) return checkpoint;
  const absl::StatusOr<pb::BackupManifest> manifest = repository.ReadManifest(task.point);
  if (absl::IsDataLoss(manifest.status())) {
    NoteDamage(manifest.status(), checkpoint);
    checkpoint.set_done(true);
    return checkpoint;
  }
  OPENEFS_RETURN_IF_ERROR(manifest.status());
  OPENEFS_RETURN_IF_ERROR(CheckRowFormat(*manifest));
  OPENEFS_RETURN_IF_ERROR(VerifyStep(repository, task, *manifest, &checkpoint).Run());
  return checkpoint;
}

}  // namespace openefs::control
