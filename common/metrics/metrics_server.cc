#include "common/metrics/metrics_server.h"

#include <CivetServer.h>
#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <prometheus/metric_family.h>
#include <unistd.h>

#include <atomic>
#include <cmath>
#include <cstdio>
#include <exception>
#include <utility>
#include <vector>

#include <map>
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/metrics/gauge_table.h"
#include "common/metrics/ipv6_forwarder.h"
#include "common/metrics/readiness.h"
#include "common/metrics/registry.h"
#include "common/return_if_error.h"

namespace openefs::metrics {
namespace {

constexpr size_t kServerThreads = 2;  // a scraper and a person looking

std::atomic<int64_t> last_scrape_ms = INT64_MIN;  // monotonic

prometheus::MetricType TypeOf(const Series& series) {
  if (series.counter != nullptr) return prometheus::MetricType::Counter;
  if (series.gauge != nullptr) return prometheus::MetricType::Gauge;
  return prometheus::MetricType::Histogram;
}

prometheus::ClientMetric::Histogram ToHistogram(const LatencyHistogram& latency) {
  prometheus::ClientMetric::Histogram histogram;
  uint64_t count = 0;
  for (int bucket = 0; bucket <= LatencyHistogram::kBuckets; ++bucket) {
    count += latency.BucketCount(bucket);
    const bool last = bucket == LatencyHistogram::kBuckets;
    histogram.bucket.push_back({count, last ? INFINITY : std::ldexp(1e-6, bucket)});
  }
  histogram.sample_count = count;
  histogram.sample_sum = static_cast<double>(latency.SumNs()) / 1e9;
  return histogram;
}

prometheus::ClientMetric ToMetric(const Series& series) {
  prometheus::ClientMetric metric;
  for (const auto& [key, value] : series.labels) metric.label.push_back({key, value});
  if (series.counter != nullptr) metric.counter.value = series.counter->Value();
  if (series.gauge != nullptr) metric.gauge.value = series.gauge->Value();
  if (series.latency != nullptr) metric.histogram = ToHistogram(*series.latency);
  return metric;
}

prometheus::MetricFamily ToFamily(const FamilyView& view) {
  prometheus::MetricFamily family;
  family.name = view.name;
  family.help = view.help;
  view.for_each_series([&family](const Series& series) {
    family.type = TypeOf(series);
    family.metric.push_back(ToMetric(series));
  });
  return family;
}

// A gauge without series is declared too, so that who writes a query finds its name and meaning.
void AddGaugeTables(std::vector<prometheus::MetricFamily>* families) {
  std::map<std::string, prometheus::MetricFamily> by_name;
  const auto family_of = [&](const GaugeTable::Column& column) -> prometheus::MetricFamily& {
    prometheus::MetricFamily& family = by_name[column.name];
    if (family.name.empty()) family = {column.name, column.help, prometheus::MetricType::Gauge, {}};
    return family;
  };
  for (const GaugeTable::Column& column : GaugeTable::AllColumns()) family_of(column);
  GaugeTable::VisitAll([&](const GaugeTable::Column& column, const Labels& labels, double value) {
    family_of(column).metric.emplace_back(ToMetric({labels})).gauge.value = value;
  });
  for (auto& [name, family] : by_name) families->push_back(std::move(family));
}

// The one figure about the process itself that every operator asks for first.
prometheus::MetricFamily ResidentMemory() {
  prometheus::MetricFamily family;
  family.name = "process_resident_memory_bytes";
  family.help = "Resident memory of this process";
  family.type = prometheus::MetricType::Gauge;
  unsigned long pages = 0;
  if (std::FILE* statm = std::fopen("/proc/self/statm", "re")) {
    if (std::fscanf(statm, "%*u %lu", &pages) != 1) pages = 0;
    std::fclose(statm);
  }
  family.metric.emplace_back().gauge.value =
      static_cast<double>(pages) * static_cast<double>(::sysconf(_SC_PAGESIZE));
  return family;
}

class AllMetrics final : public prometheus::Collectable {
 public:
  std::vector<prometheus::MetricFamily> Collect() const override {
    last_scrape_ms = SystemClock::Get()->MonotonicMs();
    std::vector<prometheus::MetricFamily> families;
    VisitMetrics([&families](const FamilyView& view) { families.push_back(ToFamily(view)); });
    AddGaugeTables(&families);
    families.push_back(ResidentMemory());
    return families;
  }
};

// For probes, which look at the status alone.
class Nothing final : public prometheus::Collectable {
 public:
  std::vector<prometheus::MetricFamily> Collect() const override { return {}; }
};

// The exposer's own handlers always answer 200. Returns the status sent, or 0 for other paths.
int AnswerReadinessProbe(mg_connection* connection) {
  if (absl::NullSafeStringView(mg_get_request_info(connection)->local_uri) != "/readyz") return 0;
  const absl::Status ready = CurrentReadiness();
  const std::string body = absl::StrCat(ready.ok() ? "ready" : ready.message(), "\n");
  mg_printf(connection,
            "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
            "Connection: close\r\n\r\n%s",
            ready.ok() ? "200 OK" : "503 Service Unavailable", body.size(), body.c_str());
  return ready.ok() ? 200 : 503;
}

struct ProbeCallbacks : CivetCallbacks {
  ProbeCallbacks() { begin_request = AnswerReadinessProbe; }
};

class ExposerServer final : public MetricsServer {
 public:
  // Throws when the address cannot be bound.
  explicit ExposerServer(const std::string& address)
      : exposer_(address, kServerThreads, &callbacks_) {
    exposer_.RegisterCollectable(all_);
    exposer_.RegisterCollectable(nothing_, "/healthz");
  }

  int port() const override { return exposer_.GetListeningPorts().at(0); }

  absl::Status ServeIpv6() {
    OPENEFS_ASSIGN_OR_RETURN(ipv6_, StartIpv6Forwarder(static_cast<uint16_t>(port())));
    return absl::OkStatus();
  }

 private:
  const std::shared_ptr<AllMetrics> all_ = std::make_shared<AllMetrics>();
  const std::shared_ptr<Nothing> nothing_ = std::make_shared<Nothing>();
  const ProbeCallbacks callbacks_;
  prometheus::Exposer exposer_;  // its threads end before all_ does
  std::unique_ptr<Ipv6Forwarder> ipv6_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<MetricsServer>> StartMetricsServer(const std::string& address) {
  absl::string_view port = address;
  const bool is_dual_stack = absl::ConsumePrefix(&port, "[::]:");
  std::unique_ptr<ExposerServer> server;
  try {
    server =
        std::make_unique<ExposerServer>(is_dual_stack ? absl::StrCat("0.0.0.0:", port) : address);
  } catch (const std::exception&) {  // its text says nothing about the address or the reason
    return absl::UnavailableError(
        absl::StrCat("cannot serve metrics on ", address, ": not a free local address"));
  }
  if (is_dual_stack) OPENEFS_RETURN_IF_ERROR(server->ServeIpv6());
  return server;
}

bool WasScrapedWithin(int64_t ms) {
  return last_scrape_ms >= SystemClock::Get()->MonotonicMs() - ms;
}

}  // namespace openefs::metrics
