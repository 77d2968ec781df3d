#include "control/health/status/cluster_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/clock.h"
#include "control/health/status/cluster_status.h"

namespace openefs::control {

absl::StatusOr<boost::json::object> ClusterMonitor::Describe() {
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  {
    MutexLock lock(mu_);
    const bool usable = known_ && began_ms < known_->at_ms + kOldMs;
    if (usable && (gathering_ || began_ms < known_->fresh_until_ms)) return known_->status;
    if (gathering_) return absl::UnavailableError("the state of the cluster is being gathered");
    gathering_ = true;
  }
  const absl::Cleanup ended = [this] {
    MutexLock lock(mu_);
    gathering_ = false;
  };
  const Observation seen = observer_.Observe();
  boost::json::object status = DescribeCluster(observer_.metadata(), seen);
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  const int64_t fresh_ms = std::clamp(kFreshFactor * (now_ms - began_ms), kFreshMs, kMaxFreshMs);
  MutexLock lock(mu_);
  known_ = Known{status, now_ms, now_ms + fresh_ms};
  return status;
}

}  // namespace openefs::control
