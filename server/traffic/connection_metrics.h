// What /metrics says of one connection's requests, under EFS's names (docs/users/metering.md).
#pragma once

#include <memory>
#include <string>
#include "common/metrics/metrics.h"
#include "server/traffic/activity.h"
#include "server/traffic/flow_settings.h"

namespace openefs::traffic {

// Counts as a connection while it lives. Any thread.
class ConnectionMetrics {
 public:
  ConnectionMetrics(const FlowSettings& settings, const std::string& address);
  ~ConnectionMetrics() { connections_->Add(-1); }
  ConnectionMetrics(const ConnectionMetrics&) = delete;
  ConnectionMetrics& operator=(const ConnectionMetrics&) = delete;

  void Add(const Outcome& outcome, int64_t now_ns);

 private:
  ConnectionMetrics(const metrics::Labels& flow, const metrics::Labels& client);

  const std::shared_ptr<metrics::Counter> metered_;
  const std::shared_ptr<metrics::Counter> total_;
  const std::shared_ptr<metrics::Counter> read_;
  const std::shared_ptr<metrics::Counter> written_;
  const std::shared_ptr<metrics::Counter> metadata_;
  const std::shared_ptr<metrics::Counter> requests_;
  const std::shared_ptr<metrics::Counter> client_requests_;
  const std::shared_ptr<metrics::Counter> client_metered_;
  const std::shared_ptr<metrics::LatencyHistogram> client_seconds_;
  const std::shared_ptr<metrics::LatencyHistogram> seconds_;
  const std::shared_ptr<metrics::LatencyHistogram> wait_seconds_;
  const std::shared_ptr<metrics::Gauge> connections_;
};

}  // namespace openefs::traffic
