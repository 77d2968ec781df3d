#include "control/api/cloudwatch/queries.h"

#include <regex>
#include <utility>
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/api/cloudwatch/labels.h"
#include "control/api/cloudwatch/search.h"
#include "control/api/cloudwatch/select.h"
#include "control/api/cloudwatch/shapes.h"

namespace openefs::control::cloudwatch {
namespace {

// Work is counted in rows read and points computed. A page begins no query beyond the first limit.
// The second limit bounds the time and memory that a single expression may take.
constexpr int64_t kWorkOfPage = 250'000;
constexpr int64_t kMaxWork = 2'000'000;
// Expressions that refer to each other in a circle end here.
constexpr size_t kMaxDepth = 16;
// A meter has one row for each minute.
constexpr int64_t kUsualPeriodS = 60;
// A query that reads a file system's meter costs as much as so many points, also if it is empty.
constexpr size_t kWorkOfRead = 500;

absl::Status Invalid(const std::string& id, const char* fault) {
  return absl::InvalidArgumentError(absl::StrCat("The query '", id, "' ", fault, "."));
}

bool IsPlainStatistic(const std::string& name) {
  return !absl::StrContains(name, "|") &&
         absl::StrContains(absl::StrCat("|", kStatistics, "|"), absl::StrCat("|", name, "|"));
}

bool IsStatistic(const std::string& name) {
  static const auto* const pattern = new std::regex(kStat);
  return name.size() <= kLongestStat && std::regex_match(name, *pattern);
}

// The meter keeps no single samples, so percentiles and their like have no data points.
Series SeriesOf(const Periods& periods, const std::string& statistic, int64_t period_s) {
  Series series{.period_s = period_s};
  if (!IsPlainStatistic(statistic)) return series;
  for (const auto& [second, samples] : periods) series.Put(second, samples.Statistic(statistic));
  return series;
}

// The metrics that GROUP BY puts together.
struct Group {
  Series::Name name;
  Periods periods;
};

Group& GroupOf(const Select& select, const FoundMetric& found, const std::string& account,
               std::map<std::string, Group>& by_label) {
  Series::Name name{found.metric->name, "", "", select.statistic};
  std::string label;
  for (const std::string& dimension : select.group_by) {
    std::string value = dimension == "AWS.AccountId" ? account : "";
    if (dimension == "FileSystemId") value = name.file_system = found.file_system;
    if (dimension == "StorageClass") value = name.storage_class = found.metric->storage_class;
    absl::StrAppend(&label, label.empty() ? "" : " ", value.empty() ? "Other" : value);
  }
  return by_label.try_emplace(label, Group{name, {}}).first->second;
}

Operand Ordered(const Select& select, const std::map<std::string, Group>& groups,
                int64_t period_s) {
  std::multimap<double, Series> by_rank;
  for (const auto& [label, group] : groups) {
    if (group.periods.empty()) continue;
    Series series = SeriesOf(group.periods, select.statistic, period_s);
    series.label = label;
    series.name = group.name;
    const double rank = select.order_by.empty() ? 0 : PointsOf(series).Statistic(select.order_by);
    by_rank.emplace(select.descending ? -rank : rank, std::move(series));
  }
  std::vector<Series> all;
  for (auto& [rank, series] : by_rank) {
    if (all.size() < select.limit) all.push_back(std::move(series));
  }
  if (!select.group_by.empty()) return Operand::Array(std::move(all));
  return Operand::Of(all.empty() ? Series{.period_s = period_s} : std::move(all[0]));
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
  return queries_.emplace(id, query).second ? absl::OkStatus() : Invalid(id, "is defined twice");
}

Value Queries::Find(const std::string& id) {
  if (!queries_.contains(id)) return Invalid(id, "does not exist");
  if (computing_.size() > kMaxDepth)
    return Invalid(id, "refers to itself, or is nested too deeply");
  if (!values_.contains(id)) {
    Value value = Compute(queries_.at(id));
    if (!value.ok()) return value;
    Label(call_, queries_.at(id), &*value);
    values_[id] = *std::move(value);
  }
  if (absl::Status spent = Spend(values_[id].Size() + 1); !spent.ok()) return spent;
  return values_[id];
}

bool Queries::HasWorkedEnough() const { return history_.rows_read() + points_ >= kWorkOfPage; }

Value Queries::Compute(const efs::Input& query) {
  if (query.Has("MetricStat")) return ReadMetric(query.Part("MetricStat"));
  computing_.push_back(&query);
  const std::string text = query.Text("Expression");
  Value value = IsSelect(text) ? RunSelect(text) : Evaluate(text, *this);
  computing_.pop_back();
  return value;
}

Value Queries::ReadMetric(const efs::Input& stat) {
  const efs::Input metric = stat.Part("Metric");
  const absl::StatusOr<Periods> periods = history_.Read(metric, stat);
  if (!periods.ok()) return periods.status();
  Series series = SeriesOf(*periods, stat.Text("Stat"), stat.Number("Period"));
  series.label = metric.Text("MetricName");
  series.name = {series.label, DimensionOf(metric, "FileSystemId"),
                 DimensionOf(metric, "StorageClass"), stat.Text("Stat")};
  return Operand::Of(std::move(series));
}

Value Queries::Metrics(const std::string& part) {
  if (absl::Status spent = Spend(metric_ids_.size()); !spent.ok()) return spent;
  Operand all = Operand::Array({});
  for (const std::string& id : metric_ids_) {
    if (!absl::StrContains(id, part)) continue;
    Value one = Find(id);
    if (!one.ok()) return one;
    all.series.push_back(std::move(one->series[0]));
  }
  return all;
}

Value Queries::Search(const std::string& term, const std::string& statistic, int64_t period_s) {
  if (!IsStatistic(statistic))
    return absl::InvalidArgumentError(absl::StrCat("'", statistic, "' is not a statistic."));
  if (absl::Status spent = Spend(kWorkOfRead); !spent.ok()) return spent;
  const absl::StatusOr<SearchTerm> matches = ParseSearchTerm(term, call_.caller.account);
  if (!matches.ok()) return matches.status();
  auto found = SearchMetrics(call_, {*matches, term.size(), kMaxSeries + 1}, *this);
  if (!found.ok()) return found.status();
  has_left_out_ |= found->size() > kMaxSeries;
  found->resize(std::min(found->size(), kMaxSeries));
  Operand all = Operand::Array({});
  for (const auto& [metric, file_system, label] : *found) {
    const absl::StatusOr<Periods> periods = history_.Read(metric, file_system, period_s);
    if (!periods.ok()) return periods.status();
    if (absl::Status spent = Spend(kWorkOfRead + periods->size()); !spent.ok()) return spent;
    Series& series = all.series.emplace_back(SeriesOf(*periods, statistic, period_s));
    series.label = label;
    series.name = {metric->name, file_system, metric->storage_class, statistic};
  }
  return all;
}

Value Queries::RunSelect(const std::string& text) {
  const absl::StatusOr<Select> select = ParseSelect(text, call_.caller.account);
  if (!select.ok()) return select.status();
  const auto found = SearchMetrics(call_, {select->matches, text.size()}, *this);
  if (!found.ok()) return found.status();
  std::map<std::string, Group> groups;
  for (const FoundMetric& one : *found) {
    const absl::StatusOr<Periods> periods = history_.Read(one.metric, one.file_system, Period());
    if (!periods.ok()) return periods.status();
    if (absl::Status spent = Spend(kWorkOfRead + periods->size()); !spent.ok()) return spent;
    Group& group = GroupOf(*select, one, call_.caller.account, groups);
    for (const auto& [second, samples] : *periods) group.periods[second].Add(samples);
  }
  return Ordered(*select, groups, Period());
}

int64_t Queries::Period() const {
  if (computing_.back()->Has("Period")) return computing_.back()->Number("Period");
  if (metric_ids_.empty()) return kUsualPeriodS;
  return queries_.at(metric_ids_.front()).Part("MetricStat").Number("Period");
}

absl::StatusOr<std::vector<int64_t>> Queries::Grid(int64_t period_s) {
  if (absl::Status valid = history_.Check(period_s); !valid.ok()) return valid;
  const auto [from, to] = history_.range();
  const int64_t count = to > from ? (60 * (to - from) - 1) / period_s + 1 : 0;
  if (absl::Status spent = Spend(count); !spent.ok()) return spent;
  std::vector<int64_t> seconds;
  for (int64_t i = 0; i < count; ++i) seconds.push_back(60 * from + i * period_s);
  return seconds;
}

absl::Status Queries::Spend(size_t points) {
  points_ += static_cast<int64_t>(points);
  if (history_.rows_read() + points_ <= kMaxWork) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "An expression needs too many data points. Use fewer metrics, or a shorter time range.");
}

}  // namespace openefs::control::cloudwatch
