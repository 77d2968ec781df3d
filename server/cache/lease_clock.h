// The time by which a front-end's leases run out. It goes on while the machine is suspended, and
// leaps with the date: a virtual machine that was frozen may learn of that by either clock.
#pragma once

#include <cstdint>
#include <utility>

#include "common/clock.h"

namespace openefs::cache {

class LeaseClock {
 public:
  // `clock` outlives it.
  explicit LeaseClock(const Clock* clock)
      : clock_(clock), date_lead_ms_(clock->WallMs() - BootMs()) {}

  // Never goes back.
  int64_t NowMs() {
    const int64_t boot_ms = BootMs();
    const int64_t lead_ms = clock_->WallMs() - boot_ms;
    const int64_t leap_ms = lead_ms - std::exchange(date_lead_ms_, lead_ms);
    if (leap_ms >= kShortestLeapMs) leapt_ms_ += leap_ms;
    return boot_ms + leapt_ms_;
  }

 private:
  // Less may pass between reading the two clocks.
  static constexpr int64_t kShortestLeapMs = 100;

  int64_t BootMs() const { return clock_->BootNs() / 1'000'000; }

  const Clock* const clock_;
  int64_t date_lead_ms_;
  int64_t leapt_ms_ = 0;
};

}  // namespace openefs::cache
