// Files whose small writes go to the data nodes for a while, because merging does not keep up with
// them or the metadata disks are nearly full.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/hash/hash.h"
#include "common/clock.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

// Any thread. Files that share a slot spill together, which only slows their writes.
class SpilledFiles {
 public:
  // Four times the largest backlog at which merging begins to drain a file.
  static constexpr uint64_t kMaxUnmergedBytes = uint64_t{1} << 30;
  // Every sixteenth write renews it.
  static constexpr int64_t kSpillMs = 10'000;

  explicit SpilledFiles(const Clock* clock) : clock_(*clock) {}

  void Note(FileSystemId fs, InodeId inode, const pb::WriteResult& result) {
    if (result.unmerged_bytes() >= kMaxUnmergedBytes || result.low_space())
      until_ms_[SlotOf(fs, inode)].store(clock_.MonotonicMs() + kSpillMs,
                                         std::memory_order_relaxed);
  }

  bool Contains(FileSystemId fs, InodeId inode) const {
    const int64_t until_ms = until_ms_[SlotOf(fs, inode)].load(std::memory_order_relaxed);
    return until_ms != 0 && clock_.MonotonicMs() < until_ms;
  }

 private:
  static constexpr size_t kSlots = 4'096;

  static size_t SlotOf(FileSystemId fs, InodeId inode) { return absl::HashOf(fs, inode) % kSlots; }

  const Clock& clock_;
  std::array<std::atomic<int64_t>, kSlots> until_ms_ = {};
};

}  // namespace openefs::nfs4
