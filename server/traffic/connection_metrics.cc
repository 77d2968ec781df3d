#include "server/traffic/connection_metrics.h"

namespace openefs::traffic {

using metrics::Counter;
using metrics::Hold;
using metrics::LatencyHistogram;

ConnectionMetrics::ConnectionMetrics(const FlowSettings& settings, const std::string& address)
    : ConnectionMetrics(
          metrics::Labels{{"file_system", settings.file_system},
                          {"access_point", settings.access_point}},
          metrics::Labels{{"file_system", settings.file_system}, {"client", address}}) {}

ConnectionMetrics::ConnectionMetrics(const metrics::Labels& flow, const metrics::Labels& client)
    : metered_(Hold<Counter>("openefs_efs_metered_io_bytes_total",
                             "MeteredIOBytes: what counts against the permitted throughput", flow)),
      total_(Hold<Counter>("openefs_efs_total_io_bytes_total",
                           "TotalIOBytes: bytes of all requests, rounded up to their minimum sizes",
                           flow)),
      read_(Hold<Counter>("openefs_efs_data_read_io_bytes_total", "DataReadIOBytes", flow)),
      written_(Hold<Counter>("openefs_efs_data_write_io_bytes_total", "DataWriteIOBytes", flow)),
      metadata_(Hold<Counter>("openefs_efs_metadata_io_bytes_total", "MetadataIOBytes", flow)),
      requests_(Hold<Counter>("openefs_efs_requests_total", "NFS requests on files", flow)),
      client_requests_(Hold<Counter>("openefs_efs_client_requests_total",
                                     "NFS requests on files, by client", client)),
      client_metered_(Hold<Counter>("openefs_efs_client_metered_io_bytes_total",
                                    "MeteredIOBytes by client", client)),
      client_seconds_(Hold<LatencyHistogram>("openefs_efs_client_request_seconds",
                                             "Latency of NFS requests, by client", client)),
      seconds_(Hold<LatencyHistogram>("openefs_efs_request_seconds",
                                      "Latency of NFS requests, including queueing", flow)),
      wait_seconds_(Hold<LatencyHistogram>("openefs_efs_wait_seconds",
                                           "Queueing time of throttled requests", flow)),
      connections_(
          Hold<metrics::Gauge>("openefs_efs_client_connections", "ClientConnections", flow)) {
  connections_->Add(1);
}

void ConnectionMetrics::Add(const Outcome& outcome, int64_t now_ns) {
  const metering::RequestIo& io = outcome.io;
  metered_->Add(metering::MeteredBytes(io));
  total_->Add(metering::TotalIoBytes(io));
  if (io.read_bytes > 0) read_->Add(io.read_bytes);
  if (io.written_bytes > 0) written_->Add(io.written_bytes);
  if (!io.HasData()) metadata_->Add(metering::TotalIoBytes(io));
  requests_->Add();
  client_requests_->Add();
  client_metered_->Add(metering::MeteredBytes(io));
  client_seconds_->ObserveNs(now_ns - outcome.came_ns);
  seconds_->ObserveNs(now_ns - outcome.came_ns);
  if (outcome.waited_ns > 0) wait_seconds_->ObserveNs(outcome.waited_ns);
}

}  // namespace openefs::traffic
