// One group commit in the making: what is appended, what the index becomes, what each caller is
// told.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "datastore/node/segment_writer.h"
#include "datastore/node/store_changes.h"

namespace openefs::datastore {

class CommitBatch {
 public:
  // Records go to `segment` from `tail` on. `disk_full`: puts are refused.
  CommitBatch(Index* index, SegmentSet* segments, uint64_t segment, uint64_t tail, uint32_t seed,
              bool disk_full);

  // What the caller of `work` is told if the batch becomes durable. INTERNAL: the index cannot be
  // read. The bytes of `work` must live until they are written.
  absl::Status Add(Work& work);

  std::vector<iovec> TakePieces() { return std::move(pieces_); }
  uint64_t bytes() const { return tail_ - begin_; }
  // Whether it has fragments, and only large ones: it is then written past the page cache.
  bool IsBulk() const { return shortest_fragment_.value_or(0) >= kDirectBytes; }

  // Once the records are durable: changes the index and the totals of the segments.
  absl::Status Apply();

 private:
  absl::Status AddPut(PutWork& put);
  absl::Status AddDelete(DeleteWork& work);
  absl::Status AddMove(MoveWork& move);
  absl::Status AddMoveTombstone(MoveTombstoneWork& move);
  absl::Status AddMark(MarkWork& mark);
  absl::Status AddDropSegment(DropSegmentWork& drop);

  Location AppendPut(const FragmentId& id, const BlockCrcs& crcs, const BufferList& bytes);
  void AppendTombstone(const FragmentId& id, uint64_t killed_segment);
  void Push(const char* data, size_t size) {
    if (size > 0) pieces_.push_back({const_cast<char*>(data), size});
  }

  const SegmentSet* const segments_;
  const uint64_t segment_;
  const uint64_t begin_;
  const uint32_t seed_;
  const bool disk_full_;
  uint64_t tail_;
  std::optional<uint32_t> shortest_fragment_;
  std::deque<std::string> headers_;  // a deque: pieces_ points into its strings
  std::vector<iovec> pieces_;
  StoreChanges changes_;
};

}  // namespace openefs::datastore
