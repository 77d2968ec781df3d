// How many requests a client that floods may have running, on average. The window shrinks while the
// requests of quiet clients are late, wherever they are held up, and grows while they are not.
#pragma once

#include <cstdint>

#include "common/limits.h"

namespace openefs::metadata {

// One thread at a time.
class FloodWindow {
 public:
  // A window of this size holds nobody back.
  static constexpr double kOpen = kMaxSlots;

  void Hear(uint32_t quiet_requests, uint32_t late_requests) {
    quiet_ += quiet_requests;
    late_ += late_requests;
  }
  // Ends a period of some 100 ms. `least`: floods keep so much whatever happens; kOpen if there is
  // none.
  void Adjust(double least, int64_t now_ms);

  double requests() const { return requests_; }
  // False: there is no flood, or floods have been down to their least for a while. What quiet
  // clients meet then is usual.
  bool disturbs() const { return disturbs_; }

 private:
  double TakeStep();
  // These return the step that is taken, where late requests ask for `step`.
  double Shrink(double step);
  double Grow(double step, double calm);

  double quiet_ = 0;
  double late_ = 0;
  double requests_ = kOpen;
  bool has_shrunk_ = false;  // in the last period
  double owed_ = 0;          // shrinking that was not done, and is taken from later growth
  double calm_periods_ = 0;  // in a row with fewer late requests than are allowed
  int64_t wide_ms_ = 0;      // when it was last well above the least
  bool disturbs_ = false;
};

}  // namespace openefs::metadata
