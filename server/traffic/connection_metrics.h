// What /metrics says of one connection's requests, under EFS's names (docs/metering.md).
#pragma once

#include <string>
#include "common/metrics/metrics.h"
#include "server/traffic/activity.h"
#include "server/traffic/flow_settings.h"

namespace openefs::traffic {

// Counts as a connection while it lives. Any thread.
class ConnectionMetrics {
 public:
  ConnectionMetrics(const FlowSettings& settings, const std::string& address);
  ~ConnectionMetrics() { connections_.Add(-1); }
  ConnectionMetrics(const ConnectionMetrics&) = delete;
  ConnectionMetrics& operator=(const ConnectionMetrics&) = delete;

  void Add(const Outcome& outcome, int64_t now_ns);

 private:
  ConnectionMetrics(const metrics::Labels& flow, const metrics::Labels& client);

  metrics::Counter& metered_;
  metrics::Counter& total_;
  metrics::Counter& read_;
  metrics::Counter& written_;
  metrics::Counter& metadata_;
  metrics::Counter& requests_;
  metrics::Counter& client_requests_;
  metrics::Counter& client_metered_;
  metrics::LatencyHistogram& client_seconds_;
  metrics::LatencyHistogram& seconds_;
  metrics::LatencyHistogram& wait_seconds_;
  metrics::Gauge& connections_;
};

}  // namespace openefs::traffic
