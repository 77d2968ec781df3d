#include "common/metrics/metrics_server.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>
#include <unistd.h>

#include <atomic>
#include <cmath>
#include <cstdio>
#include <utility>
#include <vector>

#include <map>
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/metrics/gauge_table.h"
#include "common/metrics/page_server.h"
#include "common/metrics/readiness.h"
#include "common/metrics/registry.h"

namespace openefs::metrics {
namespace {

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

std::string AllMetrics() {
  last_scrape_ms = SystemClock::Get()->MonotonicMs();
  std::vector<prometheus::MetricFamily> families;
  VisitMetrics([&families](const FamilyView& view) { families.push_back(ToFamily(view)); });
  AddGaugeTables(&families);
  families.push_back(ResidentMemory());
  return prometheus::TextSerializer().Serialize(families);
}

Page PageAt(const std::string& path) {
  if (path == "/metrics") return {200, AllMetrics()};
  if (path == "/healthz") return {200, ""};
  if (path != "/readyz") return {404, "see /metrics, /healthz and /readyz\n"};
  const absl::Status ready = CurrentReadiness();
  return ready.ok() ? Page{200, "ready\n"} : Page{503, absl::StrCat(ready.message(), "\n")};
}

}  // namespace

absl::StatusOr<std::unique_ptr<MetricsServer>> StartMetricsServer(const std::string& address) {
  return StartPageServer(address, PageAt);
}

bool WasScrapedWithin(int64_t ms) {
  return last_scrape_ms >= SystemClock::Get()->MonotonicMs() - ms;
}

}  // namespace openefs::metrics
