#include "common/pause_detector.h"

namespace openefs {
namespace {

constexpr int64_t kMaxBeatGapNs = PauseDetector::kMaxGapMs * 1'000'000;

}  // namespace

PauseDetector::PauseDetector(const Clock* clock)
    : clock_(clock), beat_due_ns_(clock->BootNs() + kMaxBeatGapNs) {}

int64_t PauseDetector::Beat() {
  const MutexLock lock(mu_);
  const int64_t now_ns = clock_->BootNs();
  if (const int64_t late_ns = now_ns - beat_due_ns_; late_ns > 0) {
    paused_ns_ += late_ns;
    pauses_.push_back({now_ns - paused_ns_, late_ns});
  }
  if (pauses_.size() > kMaxPauses) {
    pauses_[1].length_ns += pauses_[0].length_ns;
    pauses_.pop_front();
  }
  beat_due_ns_ = now_ns + kMaxBeatGapNs;
  return now_ns - paused_ns_;
}

// The clock is read last. If the beat is not due by then, no pause has begun since the loads.
int64_t PauseDetector::AwakeNs() {
  const int64_t due_ns = beat_due_ns_;
  const int64_t paused_ns = paused_ns_;
  const int64_t now_ns = clock_->BootNs();
  return now_ns <= due_ns ? now_ns - paused_ns : Beat();
}

int64_t PauseDetector::PausedMs(int64_t window_ms) {
  const int64_t now_ns = AwakeNs();
  const MutexLock lock(mu_);
  int64_t sum_ns = 0;
  for (size_t i = pauses_.size(); i-- > 0;) {
    if ((now_ns - pauses_[i].at_awake_ns) / 1'000'000 > window_ms) break;
    sum_ns += pauses_[i].length_ns;
  }
  return sum_ns / 1'000'000;
}

}  // namespace openefs
