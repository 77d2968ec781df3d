#include "datastore/node/commit_batch.h"

#include <algorithm>
#include <utility>

namespace openefs::datastore {
namespace {

constexpr char kPadding[kRecordAlign] = {};

}  // namespace

CommitBatch::CommitBatch(Index* index, SegmentSet* segments, uint64_t segment, uint64_t tail,
                         uint32_t seed, bool disk_full)
    : segments_(segments),
      segment_(segment),
      begin_(tail),
      seed_(seed),
      disk_full_(disk_full),
      tail_(tail),
      changes_(index, segments) {}

absl::Status CommitBatch::Add(Work& work) {
  struct Visitor {
    CommitBatch* batch;
    absl::Status operator()(PutWork& work) { return batch->AddPut(work); }
    absl::Status operator()(DeleteWork& work) { return batch->AddDelete(work); }
    absl::Status operator()(MoveWork& work) { return batch->AddMove(work); }
    absl::Status operator()(MoveTombstoneWork& work) { return batch->AddMoveTombstone(work); }
    absl::Status operator()(MarkWork& work) { return batch->AddMark(work); }
    absl::Status operator()(DropSegmentWork& work) { return batch->AddDropSegment(work); }
    absl::Status operator()(SealWork&) { return absl::OkStatus(); }  // done before the batch
  };
  return std::visit(Visitor{this}, work);
}

absl::Status CommitBatch::AddPut(PutWork& put) {
  absl::StatusOr<std::optional<IndexEntry>> current = changes_.Find(put.id);
  if (!current.ok()) return current.status();
  const auto length = static_cast<uint32_t>(TotalBytes(put.bytes));
  if (*current && !(*current)->corrupt) {
    const bool same = (*current)->length == length && (*current)->crcs == put.crcs;
    return same ? absl::OkStatus() : absl::AlreadyExistsError("fragment exists with other bytes");
  }
  if (disk_full_) return absl::ResourceExhaustedError("disk full");
  if (*current) changes_.EraseFragment(put.id, **current);
  const Location at = AppendPut(put.id, put.crcs, put.bytes);
  changes_.AddFragment(put.id, {at, length, false, put.crcs});
  return absl::OkStatus();
}

absl::Status CommitBatch::AddDelete(DeleteWork& work) {
  for (const FragmentId& id : work.ids) {
    absl::StatusOr<std::optional<IndexEntry>> current = changes_.Find(id);
    if (!current.ok()) return current.status();
    if (!*current) continue;
    changes_.EraseFragment(id, **current);
    AppendTombstone(id, (*current)->at.segment);
  }
  return absl::OkStatus();
}

absl::Status CommitBatch::AddMove(MoveWork& move) {
  absl::StatusOr<std::optional<IndexEntry>> current = changes_.Find(move.from.id);
  if (!current.ok()) return current.status();
  if (!*current || (*current)->at != move.from.at) return absl::OkStatus();  // deleted meanwhile
  changes_.EraseFragment(move.from.id, **current);
  IndexEntry entry = move.entry;
  entry.at = AppendPut(move.from.id, entry.crcs, {move.bytes});
  changes_.AddFragment(move.from.id, std::move(entry));
  return absl::OkStatus();
}

absl::Status CommitBatch::AddMoveTombstone(MoveTombstoneWork& move) {
  absl::StatusOr<std::optional<IndexEntry>> current = changes_.Find(move.from.id);
  if (!current.ok()) return current.status();
  changes_.EraseTombstone(move.from);
  // It has done its work when nothing is left to be forgotten: the fragment was stored again (and
  // a tombstone behind that would kill it), or the segment it was in is gone or goes with this one.
  const uint64_t killed = move.from.killed_segment;
  const bool done =
      current->has_value() || killed == move.from.at.segment || !segments_->Has(killed);
  if (!done) AppendTombstone(move.from.id, killed);
  return absl::OkStatus();
}

absl::Status CommitBatch::AddMark(MarkWork& mark) {
  absl::StatusOr<std::optional<IndexEntry>> current = changes_.Find(mark.id);
  if (!current.ok()) return current.status();
  if (!*current || (*current)->at != mark.at) return absl::OkStatus();
  if ((*current)->corrupt == mark.corrupt) return absl::OkStatus();
  (*current)->corrupt = mark.corrupt;
  changes_.MarkFragment(mark.id, **std::move(current));
  return absl::OkStatus();
}

absl::Status CommitBatch::AddDropSegment(DropSegmentWork& drop) {
  changes_.EraseSegment(drop.segment);
  return absl::OkStatus();
}

Location CommitBatch::AppendPut(const FragmentId& id, const BlockCrcs& crcs,
                                const BufferList& bytes) {
  Record record;
  record.id = id;
  record.length = static_cast<uint32_t>(TotalBytes(bytes));
  record.crcs = crcs;
  shortest_fragment_ = std::min(shortest_fragment_.value_or(UINT32_MAX), record.length);
  const std::string& header = headers_.emplace_back(EncodeRecord(record, seed_));
  Push(header.data(), header.size());
  for (const Buffer& piece : bytes) Push(piece.data(), piece.size());
  Push(kPadding, record.Bytes() - header.size() - record.length);
  const Location at{segment_, tail_};
  tail_ += record.Bytes();
  return at;
}

void CommitBatch::AppendTombstone(const FragmentId& id, uint64_t killed_segment) {
  Record record;
  record.type = RecordType::kTombstone;
  record.id = id;
  record.killed_segment = killed_segment;
  const std::string& header = headers_.emplace_back(EncodeRecord(record, seed_));
  Push(header.data(), header.size());
  const Location at{segment_, tail_};
  changes_.AddTombstone(id, at, killed_segment);
  tail_ += record.Bytes();
}

absl::Status CommitBatch::Apply() {
  if (bytes() > 0) changes_.SetSize(segment_, tail_);
  return changes_.empty() ? absl::OkStatus() : changes_.Apply({segment_, tail_});
}

}  // namespace openefs::datastore
