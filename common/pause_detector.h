// Detects the pauses of a process: SIGSTOP, a stalled hypervisor, a suspended or swapping machine.
// A running process beats regularly, so a long gap between two beats was a pause. Readers check the
// gap themselves, so it does not matter which thread resumes first.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "common/clock.h"
#include "common/mutex.h"

namespace openefs {

// Any thread.
class PauseDetector {
 public:
  static constexpr int64_t kBeatMs = 200;
  // So much of a gap counts as time awake. It is less than the shortest timeout between nodes.
  static constexpr int64_t kMaxGapMs = 300;
  // Beyond this, the oldest pause is added to the next one, which can only delay a timeout.
  static constexpr size_t kMaxPauses = 1'024;

  // Reads only `clock->BootNs()`.
  explicit PauseDetector(const Clock* clock);

  // Call it every kBeatMs. Returns AwakeNs().
  int64_t Beat();

  // As in Clock.
  int64_t AwakeNs();
  int64_t PausedMs(int64_t window_ms);

 private:
  struct Pause {
    int64_t at_awake_ns = 0;
    int64_t length_ns = 0;
  };

  const Clock* const clock_;

  Mutex mu_;
  std::deque<Pause> pauses_ ABSL_GUARDED_BY(mu_);  // the oldest first
  // Written under mu_, in this order.
  std::atomic<int64_t> paused_ns_ = 0;
  std::atomic<int64_t> beat_due_ns_;
};

}  // namespace openefs
