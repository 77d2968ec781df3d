// Serves /metrics of the whole process over HTTP.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::metrics {

class MetricsServer {
 public:
  virtual ~MetricsServer() = default;  // stops serving
  virtual int port() const = 0;
};

// /healthz answers 200 with nothing as long as the process does, for probes that speak HTTP alone.
// /readyz answers 200, or 503 with the reason (readiness.h).
// `address` is host:port with a numeric host (port 0: any). UNAVAILABLE in one clear line when it
// cannot be bound.
absl::StatusOr<std::unique_ptr<MetricsServer>> StartMetricsServer(const std::string& address);

// Whether anybody has read this process's /metrics in the last `ms`. Any thread.
bool WasScrapedWithin(int64_t ms);

}  // namespace openefs::metrics
