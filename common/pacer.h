// Keeps work to a rate: a token bucket that requests of any size draw on. One may overdraw it; the
// next waits until that is paid.
#pragma once

#include <cstdint>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/stop_signal.h"

namespace openefs {

// Times are a monotonic clock's nanoseconds. One thread at a time.
class Pacer {
 public:
  // Per second; 0: no limit, as at first.
  void SetRate(uint64_t rate, int64_t now_ns);
  double rate() const { return rate_; }
  // How long the next request has to wait.
  int64_t WaitNs(int64_t now_ns);
  // A negative amount gives back what was taken too much.
  void Take(double amount);
  // The time in which the rate gives `amount`; 0 without a limit.
  double SecondsOf(double amount) const { return rate_ == 0 ? 0 : amount / rate_; }
  // What was taken since the last call. What is overdrawn counts when it is paid, so large requests
  // make no peaks.
  double TakePaid(int64_t now_ns);

 private:
  void Refill(int64_t now_ns);

  double rate_ = 0;
  double tokens_ = 0;
  double untold_ = 0;
  int64_t refilled_ns_ = 0;
};

// A Pacer for threads that sleep until it is their turn. Stopping it ends every wait. Any thread.
class SleepingPacer : public StopSignal {
 public:
  explicit SleepingPacer(uint64_t per_second, const Clock* clock = SystemClock::Get());

  // Waits until what was spent before has had its time. False: told to stop.
  [[nodiscard]] bool Spend(uint64_t amount);
  void SetRate(uint64_t per_second) ABSL_LOCKS_EXCLUDED(pacer_mu_);

 private:
  int64_t TakeTurnMs(uint64_t amount) ABSL_LOCKS_EXCLUDED(pacer_mu_);

  const Clock* const clock_;
  Mutex pacer_mu_;
  Pacer pacer_ ABSL_GUARDED_BY(pacer_mu_);
};

}  // namespace openefs
