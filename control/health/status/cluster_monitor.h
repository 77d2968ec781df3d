// How the cluster is, for any number of people who look at the same time.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "control/health/status/observer.h"

namespace openefs::control {

class ClusterMonitor {
 public:
  // For how long an answer is used again. Gathering it asks every metadata node and lists what
  // waits for repair, so it must not happen once for each who looks.
  static constexpr int64_t kFreshMs = 2'000;
  // Longer where it takes long, so that those who look do not keep the cluster busy: this many
  // times as long as it took, up to a limit at which people still see what happens.
  static constexpr int64_t kFreshFactor = 20;
  static constexpr int64_t kMaxFreshMs = 10'000;
  // Older ones are not told any more, also where a new one is long in coming.
  static constexpr int64_t kOldMs = 60'000;

  explicit ClusterMonitor(ClusterObserver observer) : observer_(std::move(observer)) {
    observer_.set_probe_policy({.mode = ProbePolicy::kInBackground});  // the console asks again
  }

  // As control/health/status/cluster_status.h describes it. One caller at a time gathers it, for
  // some seconds where nodes do not answer; the others get what was known last, and UNAVAILABLE if
  // nothing was. Any thread.
  absl::StatusOr<boost::json::object> Describe();

 private:
  struct Known {
    boost::json::object status;
    int64_t at_ms = 0;  // monotonic
    int64_t fresh_until_ms = 0;
  };

  ClusterObserver observer_;  // of the caller that gathers

  Mutex mu_;
  bool gathering_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<Known> known_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
