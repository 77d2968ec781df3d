#include "server/traffic/spare_window.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include "common/limits.h"

namespace openefs::traffic {
namespace {

// The usual time is measured anew after so many periods, because the client's work changes.
constexpr int kPeriodsOfProbe = 50;
constexpr double kLeastJudged = 4;
constexpr double kMostSlowing = 1.25;

}  // namespace

void SpareWindow::Observe(int64_t latency_ns) {
  const auto ns = static_cast<double>(latency_ns);
  sum_ns_ += ns;
  sum_of_squares_ += ns * ns;
  ++count_;
}

// Latencies scatter, so the mean of a few counts with its standard error in the client's favour.
void SpareWindow::Adjust(bool held_back) {
  ++periods_;
  if (count_ < kLeastJudged) return;
  const double count = std::exchange(count_, 0);
  const double mean_ns = std::exchange(sum_ns_, 0) / count;
  const double variance = std::exchange(sum_of_squares_, 0) / count - mean_ns * mean_ns;
  const double error_ns = std::sqrt(std::max(variance, 0.0) / (count - 1));
  if (usual_ns_ == 0 || mean_ns + 2 * error_ns < usual_ns_) usual_ns_ = mean_ns + 2 * error_ns;
  if (periods_ >= kPeriodsOfProbe) {
    spare_ /= 2;
    usual_ns_ = periods_ = 0;
  } else if (mean_ns - error_ns > usual_ns_ * kMostSlowing) {
    spare_ /= 2;
  } else if (held_back) {
    spare_ = std::min(kMaxSlots, spare_ + spare_ / 2 + 1);
  }
}

}  // namespace openefs::traffic
