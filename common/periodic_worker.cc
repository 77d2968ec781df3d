#include "common/periodic_worker.h"

#include <utility>

#include "common/check.h"
#include "common/clock.h"
#include "common/thread_name.h"
#include "common/thread_priority.h"

namespace openefs {

void PeriodicWorker::Start(const char* name, int64_t first_pause_ms, Iteration iteration) {
  OPENEFS_CHECK(!thread_.joinable());
  thread_ = std::thread([this, name, first_pause_ms, iteration = std::move(iteration)]() mutable {
    NameThread(name);
    if (priority_ == Priority::kBackground) RunInBackground();
    int64_t pause_ms = first_pause_ms;
    while (Pause(pause_ms)) pause_ms = iteration();
  });
}

void PeriodicWorker::StartEvery(const char* name, int64_t pause_ms,
                                absl::AnyInvocable<void()> iteration) {
  Start(name, pause_ms, [pause_ms, iteration = std::move(iteration)]() mutable {
    iteration();
    return pause_ms;
  });
}

void PeriodicWorker::Wake() {
  const MutexLock lock(mu_);
  woken_ = true;
  wake_.Signal();
}

bool PeriodicWorker::Stop() {
  signal_->Stop();
  Wake();
  if (!thread_.joinable()) return false;
  thread_.join();
  return true;
}

bool PeriodicWorker::Pause(int64_t ms) {
  if (ms == kFinished) return false;
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + ms;
  const MutexLock lock(mu_);
  while (!std::exchange(woken_, false)) {
    if (ms == kUntilWoken) {
      wake_.Wait(mu_);
      continue;
    }
    const int64_t left_ms = end_ms - SystemClock::Get()->MonotonicMs();
    if (left_ms <= 0) break;
    wake_.WaitForMs(mu_, left_ms);
  }
  return !signal_->Stopped();
}

}  // namespace openefs
