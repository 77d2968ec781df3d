#include "metadata/service/flood_window.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace openefs::metadata {
namespace {

// With fewer than one in a hundred late, the 99th percentile is in time.
constexpr double kLateShare = 0.006;
// The heaviest flood delays a few requests even at its least window. Lighter ones do not pay for
// that.
constexpr double kLateShareOfLighter = 0.025;
// One late request in a second is no reason to slow a client that has much to do.
constexpr double kLatePerPeriod = 0.1;
// Steps are powers of two. The window grows faster after five calm seconds, or after two in which
// no quiet client has asked anything.
constexpr double kMostGrowth = 0.2;
constexpr double kFastGrowth = 0.5;
constexpr double kGrowthOfCleared = 0.25;
constexpr double kCalmPeriods = 50;
constexpr double kCalmOfIdlePeriod = 2.5;
constexpr double kFirstShrinking = -1;
constexpr double kMostShrinking = -2;
// A stall that has another cause keeps the window from growing for four seconds at most.
constexpr double kMostOwed = 4;
// Floods rest for five seconds of a minute in the long run, and up to five times as long for as
// many probes. Three minutes' worth may come at once: a rest that is cut short teaches nothing, and
// leaves its clients unprotected until the next.
constexpr double kRestOfMinute = 50;
constexpr double kMostRested = 3 * kRestOfMinute;
constexpr int kMostProbes = 5;
// Nobody knows yet what the window does to those who learn, so it grows again from here at most.
// The longer they have asked, the lower it begins.
constexpr double kWindowOfRest = 1;
constexpr double kKeptByRest = 0.93;
constexpr int64_t kTurnMs = 3'000;
constexpr int64_t kSettleMs = 1'000;
// A flood that rests between files would otherwise begin each of them with an open window.
constexpr int64_t kKeptMs = 10'000;

}  // namespace

double FloodWindow::TakeStep(double late_share) {
  const double quiet = std::exchange(quiet_, 0);
  const double allowed = std::max(quiet * late_share, kLatePerPeriod);
  const double step = (allowed - std::exchange(late_, 0)) / std::max(allowed / kMostGrowth, 1.0);
  const double taken = step < 0 ? Shrink(step) : Grow(step, quiet > 0 ? 1 : kCalmOfIdlePeriod);
  has_shrunk_ = taken < 0;
  return taken;
}

// One large request makes several others late at once. A step that answered them all would be too
// deep, and one that forgot the rest would let several times the allowed share be late.
double FloodWindow::Shrink(double step) {
  const double most = std::exchange(calm_periods_, 0) > 0 ? kFirstShrinking : kMostShrinking;
  const double taken =
      has_shrunk_ ? 0 : std::max(step, most);  // front-ends had not heard of it yet
  owed_ = std::min(owed_ + taken - step, kMostOwed);
  return taken;
}

double FloodWindow::Grow(double step, double calm) {
  const double paid = std::min(owed_, step);
  owed_ -= paid;
  calm_periods_ = std::min(calm_periods_ + calm, kCalmPeriods);
  return calm_periods_ == kCalmPeriods ? kFastGrowth : step - paid;
}

// A front-end's period is not the leader's, so it may be missing from one.
bool FloodWindow::TakeRest(int64_t now_ms) {
  const int probes = std::max(probes_, probes_before_);
  probes_before_ = std::exchange(probes_, 0);
  const int64_t minutes = now_ms / 60'000 - std::exchange(minute_, now_ms / 60'000);
  rested_ = std::max(rested_ - static_cast<double>(minutes) * kRestOfMinute, 0.0);
  if (probes == 0 || rested_ >= kMostRested) return false;
  rested_ += 1.0 / std::min(probes, kMostProbes);
  return true;
}

// A lighter flood that is late by itself must not shrink its own window. Then nobody would be late
// any more, and the heaviest flood would run free.
void FloodWindow::Judge(double least, Spread spread) {
  if (late_ > 0) only_floods_were_late_ = late_of_floods_ == late_;
  const double of_floods = std::exchange(late_of_floods_, 0);
  const bool is_spent =
      of_floods > 0 && heaviest_ <= least && lighter_ <= least / spread.for_floods;
  if (is_spent) {
    late_ -= of_floods;
    calm_periods_ = 0;
  }
  const bool has_lighter = spread.for_quiet > 1;
  const double step = TakeStep(has_lighter && lighter_ <= least ? kLateShareOfLighter : kLateShare);
  Move(is_spent ? std::min(step, 0.0) : step, least, FloorOfLighter(least, spread), has_lighter);
}

double FloodWindow::FloorOfLighter(double least, Spread spread) const {
  const double for_quiet = least / spread.for_quiet;
  if (!only_floods_were_late_) return for_quiet;
  return std::max(for_quiet, std::min(lighter_, least / spread.for_floods));
}

void FloodWindow::Move(double step, double least, double floor, bool has_lighter) {
  const bool are_apart = AreApart();
  const bool heaviest_can = step >= 0 || heaviest_ > least;
  const bool lighter_can = step >= 0 || lighter_ > floor;
  const bool moves_heaviest = heaviest_can && (!are_apart || tries_heaviest_ || !lighter_can);
  // Lighter floods that had to shrink further are the likelier cause.
  if (moves_heaviest && step > 0 && lighter_ < least) step = std::max(step, kGrowthOfCleared);
  (moves_heaviest ? heaviest_ : lighter_) *= std::exp2(step);
  heaviest_ = std::clamp(heaviest_, least, kOpen);
  const bool follows =
      !has_lighter || (moves_heaviest && !are_apart && (step < 0 || !tries_heaviest_));
  lighter_ = follows ? heaviest_ : std::clamp(lighter_, floor, heaviest_);
}

// That nobody is late during a rest says nothing about the window.
void FloodWindow::Rest(double before, double least) {
  heaviest_ = std::max(std::min({heaviest_, before * kKeptByRest, kWindowOfRest}), least);
  lighter_ = std::min(lighter_, heaviest_);
  calm_periods_ = 0;
}

// Requests that were late in one turn are not held against the next.
void FloodWindow::TakeTurn(int64_t now_ms) {
  const bool tries_heaviest = now_ms / kTurnMs % 2 == 0;
  if (std::exchange(tries_heaviest_, tries_heaviest) == tries_heaviest || !AreApart()) return;
  owed_ = 0;
  has_shrunk_ = true;
}

void FloodWindow::Adjust(double least, Spread spread, int64_t now_ms) {
  if (least >= kOpen) {  // there is no flood
    if (now_ms - flooded_ms_ >= kKeptMs) heaviest_ = lighter_ = kOpen;
    quiet_ = late_ = late_of_floods_ = owed_ = probes_ = probes_before_ = 0;
    rests_ = disturbs_ = false;
    wide_ms_ = now_ms;
    return;
  }
  flooded_ms_ = now_ms;
  rests_ = TakeRest(now_ms);
  const double before = heaviest_;
  Judge(least, spread);
  if (rests_) Rest(before, least);
  TakeTurn(now_ms);
  const bool presses_lighter = lighter_ < least / 2 && lighter_ > 2 * FloorOfLighter(least, spread);
  if ((heaviest_ > 2 * least && !rests_) || presses_lighter) wide_ms_ = now_ms;
  disturbs_ = now_ms - wide_ms_ < kSettleMs;
}

// Half of the heaviest flood would leave so many requests late that a harmless lighter one shrank
// on by chance.
double FloodWindow::requests() const {
  if (rests_) return 0;
  return AreApart() && !tries_heaviest_ && heaviest_ < kOpen ? heaviest_ / 4 : heaviest_;
}

double FloodWindow::weighed() const {
  return AreApart() && tries_heaviest_ ? lighter_ / 2 : lighter_;
}

}  // namespace openefs::metadata
