// The memory that the jobs of one process keep in flight, to use distant links at their speed.
#pragma once

#include <cstdint>

namespace openefs::control {

// 32 objects of a bucket, or 16 packs of a backup. Less under a memory limit.
uint64_t TransferMemoryBytes();

// One transfer's part of it. A transfer that holds nothing gets what it asks for, so a link that
// hangs stops no other. Transfers that want more than there is get equal shares. One thread.
class MemoryClaim {
 public:
  MemoryClaim() = default;
  ~MemoryClaim();
  MemoryClaim(const MemoryClaim&) = delete;
  MemoryClaim& operator=(const MemoryClaim&) = delete;

  [[nodiscard]] bool TryGrow(uint64_t bytes);
  // Whether or not there is room.
  void Grow(uint64_t bytes);
  void Shrink(uint64_t bytes);
  uint64_t bytes() const { return bytes_; }

 private:
  uint64_t bytes_ = 0;
  bool was_refused_ = false;
};

}  // namespace openefs::control
