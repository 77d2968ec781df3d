#include "metadata/schema/merges.h"

#include <algorithm>
#include <utility>

#include "common/blob_ids.h"
#include "common/limits.h"
#include "metadata/contract/plan_bytes.h"
#include "metadata/rules.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/extent_window.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/relocation.h"
#include "metadata/schema/rewrite_in_place.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/wasteful_runs.h"

namespace openefs::metadata {
namespace {

// Runs end at multiples of this, so that looking at a merged file again finds one blob in each.
constexpr uint64_t kWindowBytes = kMaxIoBytes;
// A window in so many pieces is merged also while clients write. 16 KiB appends just reach it.
constexpr int kMostBusyPieces = 64;

bool IsMisplaced(const pb::InodeRecord& file, const pb::ReadPlanResult::Piece& piece) {
  const StorageClass in =
      piece.has_blob() ? FromProto(piece.blob().id()).storage_class() : StorageClass::kStandard;
  return file.moving() && in != ClassOfMerges(file);
}

// What is in Standard already stays out of a run that goes back there, because a client may be
// writing it all the time.
bool EndsRun(const pb::InodeRecord& file, const pb::ReadPlanResult::Piece& piece, bool is_first) {
  if (piece.lost()) return true;
  if (piece.hole()) return piece.length() >= kExtentPageBytes || is_first;
  return IsOnItsWayBack(file) && !IsMisplaced(file, piece);
}

// The first pieces of `plan`, which begins at `offset`, that are worth merging.
std::optional<ScatteredRun> FirstRun(const pb::InodeRecord& file, const pb::ReadPlanResult& plan,
                                     uint64_t offset) {
  ScatteredRun run{offset, {}};
  int merged = 0;     // pieces with bytes
  int with_data = 0;  // up to the last of them
  bool worth = false;
  for (const pb::ReadPlanResult::Piece& piece : plan.pieces()) {
    const bool ends = EndsRun(file, piece, merged == 0);
    if (ends && worth) break;
    offset += piece.length();
    if (ends) {
      run = {offset, {}};
      merged = with_data = 0;
      continue;
    }
    *run.plan.add_pieces() = piece;
    if (piece.hole()) continue;
    ++merged;
    worth = worth || merged >= kLeastMerged || IsMisplaced(file, piece);
    with_data = run.plan.pieces_size();
  }
  if (!worth) return std::nullopt;
  auto* pieces = run.plan.mutable_pieces();  // without a hole at the end
  pieces->DeleteSubrange(with_data, pieces->size() - with_data);
  return run;
}

// FirstRun for the extents from `begin` on that nobody else uses.
std::optional<ScatteredRun> FirstOwnRun(const pb::InodeRecord& file, const ExtentWindow& window,
                                        uint64_t begin) {
  ScatteredRun stretch{begin, {}};
  uint64_t at = begin;
  for (const Extent& extent : window.extents()) {
    if (window.HasOtherUsers(extent)) {
      if (auto run = FirstRun(file, stretch.plan, stretch.offset)) return run;
      stretch = {extent.end, {}};
    } else {
      AddHole(std::max(at, extent.begin) - at, &stretch.plan);
      AddPiece(ClipExtent(extent, begin, window.end()), &stretch.plan);
    }
    at = extent.end;
  }
  return FirstRun(file, stretch.plan, stretch.offset);
}

bool MustMove(const pb::InodeRecord& file, const Extent& extent) {
  return file.moving() && !extent.record.lost() &&
         ClassOfExtent(extent.record) != ClassOfMerges(file);
}

// The file's own extents that have to move, or else its inline data if that is worth a blob.
std::optional<ScatteredRun> FirstPack(const pb::InodeRecord& file, const ExtentWindow& window,
                                      const RunSearch& search) {
  ScatteredRun run;
  uint64_t bytes = 0;
  for (const Extent& extent : window.extents()) {
    const bool is_wanted = file.moving() ? MustMove(file, extent) && !window.SharesBlob(extent)
                                         : extent.record.has_inline_data();
    if (!is_wanted) continue;
    if (bytes + extent.record.length() > kMaxIoBytes ||
        run.extent_ends.size() == kMostExtentsInPlace)
      break;
    if (bytes == 0) run.offset = extent.begin;
    bytes += extent.record.length();
    run.extent_ends.push_back(extent.end);
    AddPiece(extent, &run.plan);
  }
  const bool is_scattered = !search.only_wasteful && run.plan.pieces_size() >= kLeastMerged;
  const bool is_worth =
      file.moving() || search.drains ? bytes > 0 : bytes >= kSmallWriteBytes || is_scattered;
  if (!is_worth) return std::nullopt;
  return run;
}

bool NeedsTracking(const Transaction& txn, const pb::InodeRecord& file, const ExtentWindow& window,
                   const Extent& extent) {
  const pb::BlobExtent& blob = extent.record.blob();
  if (!MustMove(file, extent)) return !blob.tracked() && window.UsesLittleOfBlob(extent);
  // Tracking a row again queues its blob, for which this file now wants another class.
  const Transaction::Exemption exemption(txn);
  return window.SharesBlob(extent) &&
         (!blob.tracked() || IsRelocatable(LoadBlobRecord(txn, FromProto(blob.id()))));
}

// Of a window that nobody else uses. `plan` begins at `begin`.
std::optional<ScatteredRun> FirstUnsharedRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& file, const RunSearch& search,
                                             const pb::ReadPlanResult& plan, uint64_t begin) {
  std::optional<ScatteredRun> merged;
  if (!search.only_wasteful) merged = FirstRun(file, plan, begin);
  if (merged.has_value() || file.moving()) return merged;
  std::optional<ScatteredRun> wasteful = FirstWastefulRun(txn, fs, inode, file, plan, begin);
  if (!search.only_wasteful) return wasteful;
  // Rewriting only the remains of a blob would make a blob of each gap between small writes.
  const bool frees_blob =
      wasteful.has_value() && InlineBytesOf(wasteful->plan) < BytesOf(wasteful->plan);
  if (frees_blob || plan.pieces_size() >= kMostBusyPieces) merged = FirstRun(file, plan, begin);
  return merged.has_value() ? std::move(merged) : std::move(wasteful);
}

uint64_t EndOfRun(const ScatteredRun& run) {
  return run.extent_ends.empty() ? run.offset + BytesOf(run.plan) : run.extent_ends.back();
}

void QueueMerge(const FileData& data) {
  std::string key = keys::Merge(data.fs, data.inode);
  if (data.txn.Contains(key)) return;
  pb::MergeRecord merge;
  merge.set_due_ms(data.now_ms + kQuietMs);
  data.txn.PutRecord(std::move(key), merge);
}

}  // namespace

uint64_t NoteWrite(const FileData& data, uint64_t length) {
  if (length >= kSmallWriteBytes || data.record.data_generation() % kSmallWritesPerLook != 0) {
    return 0;
  }
  if (data.rules < kRulesDividedRewrites) {
    QueueMerge(data);
    return 0;
  }
  std::string key = keys::Merge(data.fs, data.inode);
  pb::MergeRecord merge;
  if (!data.txn.GetRecord(key, &merge)) merge.set_due_ms(data.now_ms + kQuietMs);
  merge.set_unmerged_bytes(merge.unmerged_bytes() + kSmallWritesPerLook * length);
  data.txn.PutRecord(std::move(key), merge);
  return merge.unmerged_bytes() < kMaxIoBytes ? 0 : merge.unmerged_bytes();
}

void NoteTrimmedBlob(const FileData& data) {
  if (data.rules < kRulesReclaimedSpace) return;
  // ForgetMerge takes a lower generation to mean that the file was never queued.
  data.record.set_data_generation(std::max(data.record.data_generation(), kSmallWritesPerLook));
  QueueMerge(data);
}

bool IsBusy(const pb::InodeRecord& file, uint64_t now_ms) {
  const auto changed_ms = static_cast<uint64_t>(file.ctime().seconds()) * 1'000;
  return !file.moving() && now_ms < changed_ms + kQuietMs;
}

// A pass reads every extent of the file, so large files get fewer: 4 MiB of file a second.
uint64_t BusyPassIntervalMs(const pb::InodeRecord& file) {
  constexpr uint64_t kBytesPerMs = 4 << 10;
  return std::max(2 * kQuietMs, file.data_bytes() / kBytesPerMs);
}

// An eighth of the file gives blobs of 128 KiB on average after random writes.
uint64_t BacklogToDrain(const pb::InodeRecord& file) {
  return std::clamp<uint64_t>(file.data_bytes() / 8, 32 << 20, 256 << 20);
}

bool IsMergeDue(const pb::MergeRecord& merge, const pb::InodeRecord& file, uint64_t now_ms,
                uint32_t rules) {
  if (file.moving()) return true;  // a chmod or a rename does not put off a move
  if (!IsBusy(file, now_ms)) return now_ms >= merge.due_ms();
  return rules >= kRulesReclaimedSpace && now_ms >= merge.due_ms() + BusyPassIntervalMs(file);
}

bool WaitsForPurge(const pb::InodeRecord& file) {
  return IsOnItsWayBack(file) && !IsSettled(file) && file.cuts_size() > 0;
}

StorageClass ClassOfMerges(const pb::InodeRecord& record) {
  const bool was_written = !record.moving() && !IsSettled(record);
  return was_written ? StorageClass::kStandard : static_cast<StorageClass>(record.storage_class());
}

void ForgetMerge(const FileData& data) {
  const bool never_queued =
      data.record.data_generation() < kSmallWritesPerLook && !data.record.indexed();
  if (never_queued) return;
  data.txn.Delete(keys::Merge(data.fs, data.inode));
}

std::optional<ScatteredRun> FindScatteredRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& record, const RunSearch& search,
                                             uint64_t* from) {
  const uint64_t last_row = txn.rows() + search.max_rows;
  pb::TrackExtents* const track = search.track;
  if (track == nullptr && record.moving() && IsInSnapshot(txn, fs, inode)) {
    const auto is_misplaced = [&](const pb::ExtentRecord& extent) {
      return !extent.lost() && ClassOfExtent(extent) != ClassOfMerges(record);
    };
    std::optional<ScatteredRun> run;
    while (!run && *from != UINT64_MAX && txn.rows() < last_row)
      run = FindWholeExtents(txn, fs, inode, record, is_misplaced, from);
    return run;
  }
  while (txn.rows() < last_row && (track == nullptr || track->rows_size() < kRowsToTrack)) {
    const uint64_t begin = FirstExtentAt(txn, fs, inode, *from);
    if (begin >= std::min(record.size(), search.until)) {
      *from = begin >= record.size() ? UINT64_MAX : begin;
      return std::nullopt;
    }
    const uint64_t end = std::min(record.size(), (begin / kWindowBytes + 1) * kWindowBytes);
    std::optional<ScatteredRun> drain;
    if (track != nullptr) {
      // A move takes whole extents, and would leave a small blob at every border.
      const ExtentWindow window(txn, fs, inode, record, begin,
                                record.moving() ? begin + kWindowBytes : end);
      if (window.HasOtherUsers()) {
        for (const Extent& extent : window.extents()) {
          if (NeedsTracking(txn, record, window, extent))
            track->add_rows(keys::Extent(fs, inode, extent.end));
        }
        std::optional<ScatteredRun> run;
        if (!search.only_wasteful && !search.drains && !record.moving())
          run = FirstOwnRun(record, window, begin);
        if (!run.has_value()) run = FirstPack(record, window, search);
        *from = run.has_value() ? EndOfRun(*run) : window.end();
        if (run.has_value()) return run;
        continue;
      }
      if (search.drains && !record.moving()) drain = FirstPack(record, window, search);
    }
    pb::ReadPlanResult plan;
    const uint64_t planned =
        PlanExtents(txn, fs, inode, record, begin, end - begin, kMaxExtentsPerEntry, &plan);
    std::optional<ScatteredRun> run = FirstUnsharedRun(txn, fs, inode, record, search, plan, begin);
    if (drain.has_value() && (!run.has_value() || InlineBytesOf(run->plan) < InlineBytesOf(plan)))
      run = std::move(drain);
    if (run.has_value()) {
      *from = EndOfRun(*run);
      return run;
    }
    *from = begin + planned;
  }
  return std::nullopt;
}

}  // namespace openefs::metadata
