// Whether this process can do its work now. The metrics server answers /readyz with it.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "common/periodic_worker.h"

namespace openefs::metrics {

// Never blocks. Not OK while no monitor exists, or while its check hangs.
absl::Status CurrentReadiness();

// Runs a check in the background, so that probes cause no work. A process has at most one.
class ReadinessMonitor {
 public:
  // `check` may block for a few seconds, until its signal stops.
  using Check = std::function<absl::Status(const std::shared_ptr<StopSignal>&)>;

  ReadinessMonitor(const char* role, Check check);
  ~ReadinessMonitor();

 private:
  PeriodicWorker worker_;
};

}  // namespace openefs::metrics
