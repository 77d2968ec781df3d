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

  enum class Spill {
    kNo,
    kIfPossible,  // the metadata disks have room for what the data nodes do not take
    kAlways,
  };

  explicit SpilledFiles(const Clock* clock) : clock_(*clock) {}

  void Note(FileSystemId fs, InodeId inode, const pb::WriteResult& result) {
    if (result.low_space()) Extend(&slots_[SlotOf(fs, inode)].low_space);
    if (result.unmerged_bytes() >= kMaxUnmergedBytes) Extend(&slots_[SlotOf(fs, inode)].behind);
  }

  // The data nodes did not take a write, so the next ones do not wait for them.
  void NoteFailure() { Extend(&failed_); }

  Spill Of(FileSystemId fs, InodeId inode) const {
    const Slot& slot = slots_[SlotOf(fs, inode)];
    if (Lasts(slot.low_space)) return Spill::kAlways;
    return Lasts(slot.behind) && !Lasts(failed_) ? Spill::kIfPossible : Spill::kNo;
  }

 private:
  using Deadline = std::atomic<int64_t>;  // monotonic ms; 0: none
  struct Slot {
    Deadline behind = 0;
    Deadline low_space = 0;
  };
  static constexpr size_t kSlots = 4'096;

  static size_t SlotOf(FileSystemId fs, InodeId inode) { return absl::HashOf(fs, inode) % kSlots; }

  void Extend(Deadline* deadline) {
    deadline->store(clock_.MonotonicMs() + kSpillMs, std::memory_order_relaxed);
  }
  bool Lasts(const Deadline& deadline) const {
    const int64_t until_ms = deadline.load(std::memory_order_relaxed);
    return until_ms != 0 && clock_.MonotonicMs() < until_ms;
  }

  const Clock& clock_;
  std::array<Slot, kSlots> slots_;
  Deadline failed_ = 0;
};

}  // namespace openefs::nfs4
