// Tells whether entries take long because the replicas are distant or because they are busy. As in
// TCP Vegas, the least recent latency stands for the distance, and the rest for waiting in queues.
#pragma once

#include <algorithm>
#include <cstdint>

namespace openefs::metadata {

class CommitLatency {
 public:
  // An entry has been applied, `latency_ns` after it was proposed.
  void Observe(int64_t latency_ns, int64_t now_ns) {
    if (now_ns >= window_end_ns_) {
      const bool follows_last = now_ns - kWindowNs < window_end_ns_;
      previous_least_ns_ = follows_last ? least_ns_ : INT64_MAX;
      if (!follows_last) smoothed_ns_ = latency_ns;
      least_ns_ = INT64_MAX;
      window_end_ns_ = now_ns + kWindowNs;
    }
    least_ns_ = std::min(least_ns_, latency_ns);
    smoothed_ns_ += (latency_ns - smoothed_ns_) / kSmoothing;
  }

  // Whether entries spend most of their time in queues.
  bool IsQueueing() const { return smoothed_ns_ / 2 > std::min(least_ns_, previous_least_ns_); }

 private:
  // A longer path, as after the loss of the nearer follower, is recognized within two windows.
  static constexpr int64_t kWindowNs = 1'000'000'000;
  static constexpr int64_t kSmoothing = 8;

  int64_t smoothed_ns_ = 0;
  int64_t least_ns_ = INT64_MAX;
  int64_t previous_least_ns_ = INT64_MAX;
  int64_t window_end_ns_ = INT64_MIN;
};

}  // namespace openefs::metadata
