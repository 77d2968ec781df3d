#include "metadata/mirror/log_tee.h"

#include <algorithm>
#include <utility>

#include "common/clock.h"

namespace openefs::metadata {
namespace {

// Each write gives a seat this much patience back. So a disk that always takes longer is dropped
// like one that hangs.
constexpr int64_t kFairMirrorWaitMs = 500;

}  // namespace

void LogTee::Begin(absl::Span<const replication::GroupWrite> writes) {
  auto entries = std::make_shared<replication::EntriesByGroup>();
  for (const replication::GroupWrite& write : writes) {
    if (write.entries.empty()) continue;
    auto& all = (*entries)[write.group];
    all.insert(all.end(), write.entries.begin(), write.entries.end());
  }
  if (entries->empty()) return;
  const MutexLock lock(mu_);
  ++newest_.number;
  newest_.entries = std::move(entries);
  newest_.is_durable = false;
  for (Seat* const seat : awaited_) seat->work_.Signal();
}

void LogTee::Finish() {
  const MutexLock lock(mu_);
  if (std::exchange(newest_.is_durable, true)) return;
  for (const auto& [group, entries] : *newest_.entries)
    newest_.durable_ends[group] = entries.back().index;
  const Clock& clock = *SystemClock::Get();
  int64_t now_ms = clock.MonotonicMs();
  for (Seat* const seat : awaited_)
    seat->patience_ms_ = std::min(patience_ms_, seat->patience_ms_ + kFairMirrorWaitMs);
  const auto lags = [number = newest_.number](const Seat* seat) { return seat->done_ < number; };
  while (std::ranges::any_of(awaited_, lags)) {
    constexpr int64_t kLookMs = 50;
    done_.WaitForMs(mu_, kLookMs);
    // Time in which the whole process stood still is not the disk's fault.
    const int64_t before_ms = std::exchange(now_ms, clock.MonotonicMs());
    for (Seat* const seat : awaited_)
      seat->patience_ms_ -= lags(seat) ? std::min(now_ms - before_ms, 2 * kLookMs) : 0;
    std::erase_if(awaited_, [](const Seat* seat) { return seat->patience_ms_ <= 0; });
  }
}

void LogTee::Seat::Join() {
  const MutexLock lock(tee_.mu_);
  patience_ms_ = tee_.patience_ms_;
  is_woken_ = true;
  tee_.awaited_.insert(this);
}

void LogTee::Seat::Leave() {
  const MutexLock lock(tee_.mu_);
  tee_.awaited_.erase(this);
  tee_.done_.Signal();
}

bool LogTee::Seat::IsAwaited() const {
  const MutexLock lock(tee_.mu_);
  return std::ranges::count(tee_.awaited_, this) > 0;
}

LogTee::Write LogTee::Seat::Take(int64_t pause_ms) {
  const MutexLock lock(tee_.mu_);
  const bool is_due = tee_.awaited_.contains(this) && done_ < tee_.newest_.number;
  if (!is_due && !is_woken_) work_.WaitForMs(tee_.mu_, pause_ms);
  is_woken_ = false;
  return tee_.newest_;
}

void LogTee::Seat::Wake() {
  const MutexLock lock(tee_.mu_);
  is_woken_ = true;
  work_.Signal();
}

void LogTee::Seat::Done(uint64_t number) {
  {
    const MutexLock lock(tee_.mu_);
    done_ = number;
  }
  tee_.done_.Signal();
}

}  // namespace openefs::metadata
