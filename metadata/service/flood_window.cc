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
// Steps are powers of two. After two calm seconds the window grows faster.
constexpr double kMostGrowth = 0.2;
constexpr double kFastGrowth = 0.5;
constexpr int kCalmPeriods = 20;
constexpr double kFirstShrinking = -1;
constexpr double kMostShrinking = -2;
constexpr int64_t kSettleMs = 1'000;

}  // namespace

double FloodWindow::TakeStep() {
  const double allowed = std::max(std::exchange(quiet_, 0) * kLateShare, kLatePerPeriod);
  const double step = (allowed - std::exchange(late_, 0)) / std::max(allowed / kMostGrowth, 1.0);
  if (std::exchange(has_shrunk_, false)) return 0;  // front-ends had not heard of it yet
  if (step >= 0) {
    calm_periods_ = std::min(calm_periods_ + 1, kCalmPeriods);
    return calm_periods_ == kCalmPeriods ? kFastGrowth : step;
  }
  has_shrunk_ = true;
  return std::max(step, std::exchange(calm_periods_, 0) > 0 ? kFirstShrinking : kMostShrinking);
}

void FloodWindow::Adjust(double least, int64_t now_ms) {
  requests_ = std::clamp(requests_ * std::exp2(TakeStep()), least, kOpen);
  if (requests_ > 2 * least) wide_ms_ = now_ms;
  disturbs_ = least < kOpen && now_ms - wide_ms_ < kSettleMs;
}

}  // namespace openefs::metadata
