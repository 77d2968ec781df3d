#include "metadata/schema/wasteful_runs.h"

#include <algorithm>
#include <map>

#include "common/blob_ids.h"
#include "common/limits.h"

namespace openefs::metadata {
namespace {

// How many bytes of each blob a file still uses.
class LiveBytes {
 public:
  void Add(const pb::ReadPlanResult& plan) {
    for (const auto& piece : plan.pieces()) {
      if (piece.has_blob()) bytes_[FromProto(piece.blob().id())] += piece.length();
    }
  }

  bool PinsGarbage(const pb::ReadPlanResult::Piece& piece) const {
    const BlobId id = FromProto(piece.blob().id());
    return piece.has_blob() && IsWasteful(bytes_.at(id), id, piece.blob().blob_length());
  }

 private:
  std::map<BlobId, uint64_t> bytes_;
};

// A blob stays at the file offset where it was written, so its other extents lie next to the plan.
// Those of a blob that was packed in place lie in the same MiB of the file.
// Where they are too many to read, a blob is rewritten although it need not be.
LiveBytes CountLiveBytes(const Transaction& txn, FileSystemId fs, InodeId inode,
                         const pb::InodeRecord& file, const pb::ReadPlanResult& plan,
                         uint64_t offset) {
  LiveBytes live;
  live.Add(plan);
  uint64_t at = offset;
  uint64_t lowest = offset;
  uint64_t highest = offset;
  for (const auto& piece : plan.pieces()) {
    if (live.PinsGarbage(piece)) {
      const uint64_t written_at = at - std::min<uint64_t>(at, piece.blob().blob_offset());
      lowest = std::min({lowest, written_at, offset / kMaxIoBytes * kMaxIoBytes});
      highest = std::max(highest, written_at + piece.blob().blob_length());
    }
    at += piece.length();
  }
  const auto add_range = [&](uint64_t begin, uint64_t end) {
    if (begin >= end) return;
    pb::ReadPlanResult beside;
    (void)PlanExtents(txn, fs, inode, file, begin, end - begin, kMaxExtentsPerEntry, &beside);
    live.Add(beside);
  };
  add_range(lowest, offset);
  add_range(at, std::min(highest, file.size()));
  return live;
}

}  // namespace

std::optional<ScatteredRun> FirstWastefulRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& file,
                                             const pb::ReadPlanResult& plan, uint64_t offset) {
  const LiveBytes live = CountLiveBytes(txn, fs, inode, file, plan, offset);
  ScatteredRun run{offset, {}};
  bool is_worth = false;
  for (const auto& piece : plan.pieces()) {
    offset += piece.length();
    const bool pins_garbage = live.PinsGarbage(piece);
    if (pins_garbage || piece.has_inline_data()) {
      *run.plan.add_pieces() = piece;
      is_worth = is_worth || pins_garbage || offset - run.offset >= kSmallWriteBytes;
    } else if (is_worth) {
      break;
    } else {
      run = {offset, {}};
    }
  }
  if (!is_worth) return std::nullopt;
  return run;
}

}  // namespace openefs::metadata
