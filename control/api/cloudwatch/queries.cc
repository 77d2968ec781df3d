#include "control/api/cloudwatch/queries.h"

#include <utility>
#include "absl/strings/str_cat.h"

namespace openefs::control::cloudwatch {
namespace {

// Work is counted in rows read and points computed. A page begins no query beyond the first limit.
// The second limit bounds the time and memory that a single expression may take.
constexpr int64_t kWorkOfPage = 250'000;
constexpr int64_t kMaxWork = 2'000'000;
// Expressions that refer to each other in a circle end here.
constexpr int kMaxDepth = 16;

absl::Status Invalid(const std::string& id, const char* fault) {
  return absl::InvalidArgumentError(absl::StrCat("The query '", id, "' ", fault, "."));
}

}  // namespace

absl::Status Queries::Add(const efs::Input& query) {
  const std::string id = query.Text("Id");
  if (query.Has("MetricStat") == query.Has("Expression")) {
    return Invalid(id, "must have exactly one of MetricStat and Expression");
  }
  if (query.Has("AccountId") && query.Text("AccountId") != call_.caller.account) {
    return Invalid(id, "must not name another account");
  }
  if (query.Has("MetricStat")) metric_ids_.push_back(id);
  return queries_.emplace(id, query).second ? absl::OkStatus() : Invalid(id, "is there twice");
}

absl::StatusOr<Operand> Queries::Find(const std::string& id, int depth) {
  if (!queries_.contains(id)) return Invalid(id, "does not exist");
  if (depth > kMaxDepth) return Invalid(id, "refers to itself, or is nested too deeply");
  if (!values_.contains(id)) {
    absl::StatusOr<Operand> value = Compute(queries_.at(id), depth);
    if (!value.ok()) return value;
    values_[id] = *std::move(value);
  }
  if (absl::Status spent = Spend(values_[id].points.size() + 1); !spent.ok()) return spent;
  return values_[id];
}

bool Queries::HasWorkedEnough() const { return history_.rows_read() + points_ >= kWorkOfPage; }

absl::StatusOr<Operand> Queries::Compute(const efs::Input& query, int depth) {
  if (query.Has("MetricStat")) return ReadMetric(query.Part("MetricStat"));
  return Evaluate(
      query.Text("Expression"), metric_ids_,
      [&](const std::string& id) { return Find(id, depth + 1); },
      [&](size_t points) { return Spend(points); });
}

// The meter keeps no single samples, so percentiles have no data points.
absl::StatusOr<Operand> Queries::ReadMetric(const efs::Input& stat) {
  const absl::StatusOr<Periods> periods = history_.Read(stat.Part("Metric"), stat);
  if (!periods.ok()) return periods.status();
  Operand series{.period_s = stat.Number("Period")};
  const std::string name = stat.Text("Stat");
  if (name.starts_with('p')) return series;
  for (const auto& [second, samples] : *periods) series.points[second] = samples.Statistic(name);
  return series;
}

absl::Status Queries::Spend(size_t points) {
  points_ += static_cast<int64_t>(points);
  if (history_.rows_read() + points_ <= kMaxWork) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "An expression needs too many data points. Use fewer metrics, or a shorter time range.");
}

}  // namespace openefs::control::cloudwatch
