#include "control/status/cluster_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/clock.h"
#include "control/records/system_client.h"
#include "control/status/cluster_status.h"
#include "control/status/name_clashes.h"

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
  boost::json::object status = Gather();
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  const int64_t fresh_ms = std::clamp(kFreshFactor * (now_ms - began_ms), kFreshMs, kMaxFreshMs);
  MutexLock lock(mu_);
  known_ = Known{status, now_ms, now_ms + fresh_ms};
  return status;
}

// Where no majority leads, asking the cluster would only wait for one.
boost::json::object ClusterMonitor::Gather() {
  metadata_.Refresh(signal_);
  if (!metadata_.Serve()) return DescribeCluster(metadata_, nullptr, nullptr);
  const auto state = GetClusterState(*client_, signal_);
  if (!state.ok()) return DescribeCluster(metadata_, nullptr, nullptr);
  auto backlog = CountRepairs(signal_, *client_, *state);
  if (!backlog.ok()) return DescribeCluster(metadata_, nullptr, nullptr);
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  if (backlog_) backlog->CompareWith(*backlog_, now_ms - backlog_ms_);
  backlog_ = *backlog;
  backlog_ms_ = now_ms;
  return DescribeCluster(metadata_, &*state, &*backlog, FindNameClashes(signal_, *client_));
}

}  // namespace openefs::control
