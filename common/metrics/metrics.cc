#include "common/metrics/metrics.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <variant>

#include "absl/base/thread_annotations.h"
#include "common/check.h"
#include "common/metrics/registry.h"
#include "common/mutex.h"

namespace openefs::metrics {
namespace {

using Metric = std::variant<std::shared_ptr<Counter>, std::shared_ptr<Gauge>,
                            std::shared_ptr<LatencyHistogram>>;

constexpr uint64_t kForEver = UINT64_MAX;

struct Entry {
  Metric metric;
  uint64_t asked = 0;  // the last turn in which somebody did, or kForEver
};

struct Family {
  // False: all are in use.
  bool MakeRoom() {
    if (series.size() < kMaxSeriesPerName) return true;
    const auto age = [](const auto& each) {
      const auto holders = [](const auto& metric) { return metric.use_count(); };
      return std::visit(holders, each.second.metric) == 1 ? each.second.asked : kForEver;
    };
    const auto oldest = std::ranges::min_element(series, {}, age);
    if (age(*oldest) == kForEver) return false;
    series.erase(oldest);
    return true;
  }

  std::string help;
  size_t type = 0;  // index in Metric
  std::map<Labels, Entry> series;
};

class Registry {
 public:
  // Never destroyed: threads may count until the process is gone.
  static Registry& Get() {
    static auto* registry = new Registry;
    return *registry;
  }

  template <typename T>
  std::shared_ptr<T> Find(const std::string& name, const std::string& help, const Labels& labels,
                          bool for_ever) {
    const size_t type = Metric(std::shared_ptr<T>()).index();
    MutexLock lock(mu_);
    Family& family = families_.try_emplace(name, Family{help, type, {}}).first->second;
    OPENEFS_CHECK(family.type == type);
    const bool fits = family.series.contains(labels) || family.MakeRoom();
    const auto [found, is_new] =
        family.series.try_emplace(fits ? labels : Labels{{"overflow", "true"}});
    Entry& entry = found->second;
    if (is_new) entry.metric = std::make_shared<T>();
    entry.asked = for_ever ? kForEver : std::max(entry.asked, ++turn_);
    return std::get<std::shared_ptr<T>>(entry.metric);
  }

  void Visit(const std::function<void(const FamilyView&)>& visit) {
    MutexLock lock(mu_);
    for (const auto& [name, family] : families_) {
      visit({name, family.help, [&family = family](const auto& visit_series) {
               for (const auto& [labels, entry] : family.series) {
                 visit_series(ToSeries(labels, entry.metric));
               }
             }});
    }
  }

 private:
  static Series ToSeries(const Labels& labels, const Metric& metric) {
    Series series{labels};
    if (const auto* counter = std::get_if<0>(&metric)) series.counter = counter->get();
    if (const auto* gauge = std::get_if<1>(&metric)) series.gauge = gauge->get();
    if (const auto* latency = std::get_if<2>(&metric)) series.latency = latency->get();
    return series;
  }

  Mutex mu_;
  uint64_t turn_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::string, Family> families_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

void LatencyHistogram::ObserveNs(int64_t ns) {
  const uint64_t duration_ns = static_cast<uint64_t>(std::max<int64_t>(ns, 0));
  const uint64_t us = duration_ns / 1000 + (duration_ns % 1000 != 0);  // rounded up
  const int bucket = us <= 1 ? 0 : std::min<int>(std::bit_width(us - 1), kBuckets);
  buckets_[bucket].fetch_add(1, std::memory_order_relaxed);
  sum_ns_.fetch_add(duration_ns, std::memory_order_relaxed);
}

Counter& GetCounter(const std::string& name, const std::string& help, const Labels& labels) {
  return *Registry::Get().Find<Counter>(name, help, labels, /*for_ever=*/true);
}

Gauge& GetGauge(const std::string& name, const std::string& help, const Labels& labels) {
  return *Registry::Get().Find<Gauge>(name, help, labels, /*for_ever=*/true);
}

LatencyHistogram& GetLatency(const std::string& name, const std::string& help,
                             const Labels& labels) {
  return *Registry::Get().Find<LatencyHistogram>(name, help, labels, /*for_ever=*/true);
}

template <typename T>
std::shared_ptr<T> Hold(const std::string& name, const std::string& help, const Labels& labels) {
  return Registry::Get().Find<T>(name, help, labels, /*for_ever=*/false);
}
template std::shared_ptr<Counter> Hold(const std::string&, const std::string&, const Labels&);
template std::shared_ptr<Gauge> Hold(const std::string&, const std::string&, const Labels&);
template std::shared_ptr<LatencyHistogram> Hold(const std::string&, const std::string&,
                                                const Labels&);

void VisitMetrics(const std::function<void(const FamilyView&)>& visit) {
  Registry::Get().Visit(visit);
}

}  // namespace openefs::metrics
