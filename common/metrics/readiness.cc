#include "common/metrics/readiness.h"

#include <cstdint>
#include <utility>

#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace openefs::metrics {
namespace {

constexpr int64_t kReadyRecheckMs = 3'000;
constexpr int64_t kUnreadyRecheckMs = 500;
constexpr int64_t kReadinessLastsMs = 30'000;

class LastReadiness {
 public:
  static LastReadiness& OfProcess() {
    static auto* const instance = new LastReadiness;
    return *instance;
  }

  void Set(absl::Status status) {
    MutexLock lock(mu_);
    status_ = std::move(status);
    expires_ms_ = SystemClock::Get()->MonotonicMs() + kReadinessLastsMs;
  }

  absl::Status Get() {
    MutexLock lock(mu_);
    if (!status_.ok() || SystemClock::Get()->MonotonicMs() < expires_ms_) return status_;
    return absl::UnavailableError("the readiness check hangs");
  }

 private:
  Mutex mu_;
  absl::Status status_ ABSL_GUARDED_BY(mu_) = absl::UnavailableError("starting");
  int64_t expires_ms_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace

absl::Status CurrentReadiness() { return LastReadiness::OfProcess().Get(); }

ReadinessMonitor::ReadinessMonitor(const char* role, Check check) {
  Gauge& gauge = GetGauge("openefs_ready", "1: the last readiness check passed", {{"role", role}});
  worker_.Start("readiness", 0, [&gauge, check = std::move(check), signal = worker_.signal()] {
    const absl::Status status = check(signal);
    gauge.Set(status.ok() ? 1 : 0);
    LastReadiness::OfProcess().Set(status);
    return status.ok() ? kReadyRecheckMs : kUnreadyRecheckMs;
  });
}

ReadinessMonitor::~ReadinessMonitor() {
  worker_.Stop();
  LastReadiness::OfProcess().Set(absl::UnavailableError("stopping"));
}

}  // namespace openefs::metrics
