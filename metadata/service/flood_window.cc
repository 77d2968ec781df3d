#include "metadata/service/flood_window.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace openefs::metadata {
namespace {

// With fewer than one in a hundred late, the 99th percentile is in time.
constexpr double kLateShare = 0.006;
// One late request in a second is no reason to slow a client that has much to do.
constexpr double kLatePerPeriod = 0.1;
// Steps are powers of two. The window grows faster after five calm seconds, or after two in which
// no quiet client has asked anything.
constexpr double kMostGrowth = 0.2;
constexpr double kFastGrowth = 0.5;
constexpr double kCalmPeriods = 50;
constexpr double kCalmOfIdlePeriod = 2.5;
constexpr double kFirstShrinking = -1;
constexpr double kMostShrinking = -2;
// A stall that has another cause keeps the window from growing for four seconds at most.
constexpr double kMostOwed = 4;
constexpr int64_t kSettleMs = 1'000;

}  // namespace

double FloodWindow::TakeStep() {
  const double quiet = std::exchange(quiet_, 0);
  const double allowed = std::max(quiet * kLateShare, kLatePerPeriod);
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

void FloodWindow::Adjust(double least, int64_t now_ms) {
  requests_ = std::clamp(requests_ * std::exp2(TakeStep()), least, kOpen);
  if (requests_ > 2 * least) wide_ms_ = now_ms;
  disturbs_ = least < kOpen && now_ms - wide_ms_ < kSettleMs;
}

}  // namespace openefs::metadata
