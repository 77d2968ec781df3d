// Whether a disk has less room than its reserve: what growing may not use, so that deleting,
// compacting and everything else that makes room still can.
#pragma once

#include <atomic>
#include <cstdint>

namespace openefs {

// With less free, the space above the reserve is for clients only.
constexpr uint64_t KeptBytes(uint64_t capacity_bytes, uint64_t reserve_bytes) {
  return reserve_bytes + capacity_bytes / 100 * 5;
}

// Whether the space left above the reserve is for clients only, and not for background jobs. The
// thresholds differ, so that a disk at the edge does not change its answer with every write.
constexpr bool IsLowOnSpace(uint64_t free_bytes, uint64_t capacity_bytes, uint64_t reserve_bytes,
                            bool was_low) {
  return free_bytes <
         KeptBytes(capacity_bytes, reserve_bytes) + (was_low ? capacity_bytes / 100 : 0);
}

// Any thread.
class DiskReserve {
 public:
  explicit DiskReserve(uint64_t reserve_bytes) : reserve_bytes_(reserve_bytes) {}

  // What is free now. True: full() has changed.
  bool Note(uint64_t free_bytes);

  // The disk refused a write for want of space, whatever it says of itself. True: full() has
  // changed.
  bool NoteRefused() { return !full_.exchange(true); }

  bool full() const { return full_; }
  uint64_t reserve_bytes() const { return reserve_bytes_; }

 private:
  const uint64_t reserve_bytes_;
  std::atomic<bool> full_{false};
};

}  // namespace openefs
