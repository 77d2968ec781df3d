// How many requests a client that floods may have running, on average. The window shrinks while the
// requests of quiet clients are late, wherever they are held up, and grows while they are not.
//
// Lighter floods have a multiple of a second window. Both shrink together at first, and the second
// goes on alone where the least of the heaviest floods is not enough. Then the two are tried in
// turns, each while the other is cut down, so that only the one that does the harm stays small.
// The late requests of lighter floods never take their window down to the lightest of them.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/limits.h"

namespace openefs::metadata {

// One thread at a time.
class FloodWindow {
 public:
  // A window of this size holds nobody back.
  static constexpr double kOpen = kMaxSlots;

  // How many times less than the least of the heaviest the window of lighter floods may become.
  struct Spread {
    double for_quiet = 1;   // for the late requests of quiet clients; 1: no flood is lighter
    double for_floods = 1;  // and for those of lighter floods
  };

  // `late_of_floods` of the late requests are those of lighter floods.
  void Hear(uint32_t quiet_requests, uint32_t late_requests, uint32_t late_of_floods = 0) {
    quiet_ += quiet_requests;
    late_ += late_requests;
    late_of_floods_ += std::min(late_of_floods, late_requests);
  }
  // A front-end wants to learn what is usual.
  void HearProbe() { ++probes_; }
  // Ends a period of some 100 ms. `least`: floods keep so much whatever happens; kOpen if there is
  // none.
  void Adjust(double least, Spread spread, int64_t now_ms);

  // Of the heaviest floods; less than their least while they rest.
  double requests() const;
  // What lighter floods have a multiple of.
  double weighed() const;
  // False: there is no flood, or for a while either the heaviest or all have been just down to
  // their least. What quiet clients meet then is usual.
  bool disturbs() const { return disturbs_; }

 private:
  bool AreApart() const { return lighter_ < heaviest_; }
  void Judge(double least, Spread spread);
  // Their window shrinks no further for the requests that were late last.
  double FloorOfLighter(double least, Spread spread) const;
  void Move(double step, double least, double floor, bool has_lighter);
  void TakeTurn(int64_t now_ms);
  bool TakeRest(int64_t now_ms);
  // `before`: the window of the heaviest in the last period.
  void Rest(double before, double least);
  double TakeStep(double late_share);
  // These return the step that is taken, where late requests ask for `step`.
  double Shrink(double step);
  double Grow(double step, double calm);

  double quiet_ = 0;
  double late_ = 0;
  double late_of_floods_ = 0;
  bool only_floods_were_late_ = false;  // in the last period in which any request was
  double heaviest_ = kOpen;
  double lighter_ = kOpen;       // never more
  bool tries_heaviest_ = false;  // whose turn it is while they are apart
  bool has_shrunk_ = false;      // in the last period
  double owed_ = 0;              // shrinking that was not done, and is taken from later growth
  double calm_periods_ = 0;      // in a row with fewer late requests than are allowed
  int64_t wide_ms_ = 0;          // when floods were last well above their least
  int64_t flooded_ms_ = 0;       // when there last was one
  int probes_ = 0;               // in this period
  int probes_before_ = 0;
  double rested_ = 0;  // periods not forgiven yet, each divided by the probes that it served
  int64_t minute_ = 0;
  bool rests_ = false;
  bool disturbs_ = false;
};

}  // namespace openefs::metadata
