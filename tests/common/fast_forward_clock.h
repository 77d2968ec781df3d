// The system clock, with a monotonic time that a test can advance instead of sleeping. Any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "common/clock.h"

namespace openefs {

class FastForwardClock final : public Clock {
 public:
  int64_t MonotonicNs() const override { return SystemClock::Get()->MonotonicNs() + ahead_ns_; }
  int64_t BootNs() const override { return SystemClock::Get()->BootNs() + ahead_ns_; }
  int64_t WallNs() const override { return SystemClock::Get()->WallNs(); }
  void AdvanceMs(int64_t ms) { ahead_ns_ += ms * 1'000'000; }

 private:
  std::atomic<int64_t> ahead_ns_ = 0;
};

}  // namespace openefs
