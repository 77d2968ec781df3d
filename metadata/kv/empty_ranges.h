// Key ranges of a RocksDB that scans have found to hold nothing but deleted rows. Later scans jump
// over them. Until a compaction drops them, each scan would otherwise step through all of those
// rows, as at the head of a queue or behind the end of a truncated file.
//
// It is a negative cache: it changes no result, and it is lost with the process.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// Sequence numbers are RocksDB's. Any thread, with one writer at a time.
class EmptyRanges {
 public:
  // Some 100 bytes each. The one that was used longest ago makes room.
  static constexpr size_t kMaxRanges = 1'024;

  struct Range {
    std::string begin;
    std::string end;
  };

  // `sequence`: of the database's last write.
  explicit EmptyRanges(uint64_t sequence) : latest_(sequence) {}

  // The first range that overlaps [begin, end) and is empty for a reader at `sequence`.
  std::optional<Range> Find(absl::string_view begin, absl::string_view end, uint64_t sequence);

  // A reader at `sequence` has found no row in the range. That is ignored if a later write may have
  // put one there.
  void Note(Range range, uint64_t sequence);

  // Around every write. A range ends before the first row that is put into it, because queues grow
  // at their end.
  void BeforeWrite(const OrderedChanges& changes);
  void AfterWrite(uint64_t sequence);

 private:
  static constexpr uint64_t kWriting = UINT64_MAX;

  struct Known {
    std::string begin;
    uint64_t since = 0;  // it is empty at this sequence number and all later ones
    uint64_t used = 0;
  };

  std::atomic<bool> has_any_ = false;

  Mutex mu_;
  absl::btree_map<std::string, Known> by_end_ ABSL_GUARDED_BY(mu_);  // they do not overlap
  uint64_t latest_ ABSL_GUARDED_BY(mu_);
  uint64_t uses_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::metadata
