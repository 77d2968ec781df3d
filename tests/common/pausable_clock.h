// A manual clock of a process that can be paused.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "common/clock.h"
#include "common/pause_detector.h"

namespace openefs {

class PausableClock final : public Clock {
 public:
  int64_t MonotonicNs() const override { return now_ms_ * 1'000'000; }
  int64_t WallNs() const override { return 1'700'000'000'000'000'000 + MonotonicNs(); }
  int64_t AwakeNs() const override { return detector_.AwakeNs(); }
  int64_t PausedMs(int64_t window_ms) const override { return detector_.PausedMs(window_ms); }

  void AdvanceMs(int64_t ms) {
    for (; ms > 0; ms -= PauseDetector::kBeatMs) {
      detector_.Beat();
      now_ms_ += std::min(ms, PauseDetector::kBeatMs);
    }
    detector_.Beat();
  }
  void PauseMs(int64_t ms) { now_ms_ += ms; }

 private:
  std::atomic<int64_t> now_ms_ = 0;
  mutable PauseDetector detector_{this};
};

}  // namespace openefs
