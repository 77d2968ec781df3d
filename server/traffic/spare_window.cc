#include "server/traffic/spare_window.h"

#include <algorithm>
#include <utility>
#include "common/limits.h"

namespace openefs::traffic {
namespace {

// The usual time is measured anew after so many periods, because the client's work changes.
constexpr int kPeriodsOfProbe = 50;

}  // namespace

void SpareWindow::Adjust(bool held_back) {
  if (count_ == 0) return;
  const int64_t mean_ns = std::exchange(sum_ns_, 0) / std::exchange(count_, 0);
  if (periods_++ == 0 || mean_ns < usual_ns_) usual_ns_ = mean_ns;
  if (periods_ == kPeriodsOfProbe) {
    spare_ = periods_ = 0;
  } else if (mean_ns > usual_ns_ + usual_ns_ / 4) {
    spare_ /= 2;
  } else if (held_back) {
    spare_ = std::min(kMaxSlots, spare_ + spare_ / 2 + 1);
  }
}

}  // namespace openefs::traffic
