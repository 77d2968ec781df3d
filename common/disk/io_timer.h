// Times the disk operations of one thread, so that other threads can see a slow or hung disk.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace openefs {

// Times are a monotonic clock's milliseconds. One thread at a time calls Begin and End.
class IoTimer {
 public:
  // A finished operation counts for this long, which bridges the pause between two probes.
  static constexpr int64_t kMemoryMs = 1'200;

  void Begin(int64_t now_ms) {
    if (now_ms - ended_ms_ > kMemoryMs) last_ms_ = 0;
    began_ms_ = now_ms;
  }

  void End(int64_t now_ms) {
    const int64_t took_ms = PendingMs(now_ms);
    // An operation that needed no disk must not hide the slow one before it.
    if (2 * took_ms >= last_ms_) {
      last_ms_ = took_ms;
      ended_ms_ = now_ms;
    }
    began_ms_ = kIdle;
  }

  // The age of the operation in flight, or 0.
  int64_t PendingMs(int64_t now_ms) const {
    const int64_t began_ms = began_ms_;
    return now_ms > began_ms ? now_ms - began_ms : 0;
  }

  // The longer of that age and the duration of the latest operation.
  int64_t LatencyMs(int64_t now_ms) const {
    const bool is_recent = began_ms_ != kIdle || now_ms - ended_ms_ <= kMemoryMs;
    return is_recent ? std::max(PendingMs(now_ms), last_ms_.load()) : 0;
  }

 private:
  static constexpr int64_t kIdle = INT64_MAX;

  std::atomic<int64_t> began_ms_{kIdle};
  std::atomic<int64_t> ended_ms_{0};
  std::atomic<int64_t> last_ms_{0};
};

}  // namespace openefs
