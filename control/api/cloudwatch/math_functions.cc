#include "control/api/cloudwatch/math_functions.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <numeric>
#include <optional>
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace openefs::control::cloudwatch {
namespace {

using OperandKind = Operand::Kind;

struct Invocation {
  const std::string& name;
  std::vector<Operand>& arguments;
  MathSource& source;

  Operand& first() const { return arguments.front(); }
  // An argument that counts something; `otherwise` if it is left out.
  size_t Count(size_t index, size_t otherwise) const {
    if (index >= arguments.size()) return otherwise;
    return static_cast<size_t>(std::fmin(std::fmax(arguments[index].scalar, 0), INT32_MAX));
  }
  absl::Status Needs(const char* what) const {
    return absl::InvalidArgumentError(absl::StrCat(name, " needs ", what, "."));
  }
};

bool IsAmong(absl::string_view word, absl::string_view words) {
  return absl::StrContains(absl::StrCat(" ", words, " "), absl::StrCat(" ", word, " "));
}

// ---- many values to one

double Reduce(const std::string& name, const std::vector<double>& values) {
  const auto count = static_cast<double>(values.size());
  const double sum = std::accumulate(values.begin(), values.end(), 0.0);
  if (name == "DATAPOINT_COUNT") return count;
  if (name == "SUM") return sum;
  if (values.empty()) return NAN;
  if (name == "MIN") return *std::min_element(values.begin(), values.end());
  if (name == "MAX") return *std::max_element(values.begin(), values.end());
  if (name == "AVG") return sum / count;
  double squares = 0;
  for (const double value : values) squares += std::pow(value - sum / count, 2);
  return std::sqrt(squares / count);
}

double ReduceOverTime(const std::string& name, const Series& series) {
  std::vector<double> values;
  for (const auto& [second, value] : series.points) values.push_back(value);
  return Reduce(name, values);
}

Value Reduced(const Invocation& call) {
  const std::vector<Series>& all = call.first().series;
  if (call.first().kind == OperandKind::kSeries)
    return Operand::Scalar(ReduceOverTime(call.name, all[0]));
  Series result;
  absl::btree_map<int64_t, std::vector<double>> columns;
  for (const Series& series : all) {
    result.period_s = std::max(result.period_s, series.period_s);
    for (const auto& [second, value] : series.points) columns[second].push_back(value);
  }
  for (const auto& [second, values] : columns) {
    // CloudWatch counts a missing point of an average as 0.
    result.Put(second, call.name == "AVG" ? Reduce("SUM", values) / static_cast<double>(all.size())
                                          : Reduce(call.name, values));
  }
  return Operand::Of(std::move(result));
}

// ---- point by point

// A point with what came before it. The changes of the first point are not numbers.
struct Step {
  double value = NAN;
  double second = NAN;
  double change = NAN;
  double seconds = NAN;
  double sum = 0;
};

double OfStep(const std::string& name, const Step& step) {
  if (name == "ABS") return std::abs(step.value);
  if (name == "CEIL") return std::ceil(step.value);
  if (name == "FLOOR") return std::floor(step.value);
  if (name == "LOG") return std::log(step.value);
  if (name == "LOG10") return std::log10(step.value);
  if (name == "DIFF") return step.change;
  if (name == "DIFF_TIME") return step.seconds;
  return name == "RATE" ? step.change / step.seconds : step.sum;
}

Value Mapped(const Invocation& call) {
  call.first().scalar = OfStep(call.name, {.value = call.first().scalar});
  for (Series& series : call.first().series) {
    Step step;
    for (const auto& [second, value] : std::exchange(series.points, {})) {
      const auto now = static_cast<double>(second);
      step = {value, now, value - step.value, now - step.second, step.sum + value};
      series.Put(second, OfStep(call.name, step));
    }
  }
  return std::move(call.first());
}

// Where the chosen series lacks the point, CloudWatch gives 0 if the condition holds, and no point
// if it does not.
Value If(const Invocation& call) {
  if (call.arguments.size() == 2) call.arguments.push_back(Operand::Of({}));
  if (call.first().kind == OperandKind::kScalar)
    return call.arguments[call.first().scalar != 0 ? 1 : 2];
  Series& series = call.first().series[0];
  for (const auto& [second, holds] : std::exchange(series.points, {})) {
    series.Put(second,
               holds != 0 ? call.arguments[1].At(second, 0) : call.arguments[2].At(second, NAN));
  }
  return std::move(call.first());
}

// ---- a point in every period

template <typename ValueAt>
Value OnGrid(Operand operand, MathSource& source, ValueAt value_at) {
  for (Series& series : operand.series) {
    if (series.period_s == 0) series.period_s = source.Period();
    const auto grid = source.Grid(series.period_s);
    if (!grid.ok()) return grid.status();
    const Series before = series;
    for (const int64_t second : *grid) series.Put(second, value_at(before, second));
  }
  return operand;
}

double Filler(const Operand& how, const Series& series, int64_t second) {
  if (how.kind != OperandKind::kText) return how.At(second, NAN);
  const auto next = series.points.upper_bound(second);
  if (next == series.points.begin()) return NAN;
  const auto [from_s, from] = *std::prev(next);
  if (how.text == "REPEAT") return from;
  if (next == series.points.end()) return NAN;
  return std::lerp(
      from, next->second,
      static_cast<double>(second - from_s) / static_cast<double>(next->first - from_s));
}

Value Fill(const Invocation& call) {
  const Operand& how = call.arguments[1];
  if (how.kind == OperandKind::kText && !IsAmong(how.text, "REPEAT LINEAR"))
    return call.Needs("a value, REPEAT or LINEAR");
  return OnGrid(std::move(call.first()), call.source,
                [&](const Series& series, int64_t second) { return Filler(how, series, second); });
}

Value Constant(const Invocation& call) {
  return OnGrid(Operand::Of({.period_s = call.source.Period()}), call.source,
                [&](const Series&, int64_t) { return call.first().scalar; });
}

double PartOfDate(const std::string& name, time_t second) {
  tm utc{};
  gmtime_r(&second, &utc);
  if (name == "MINUTE") return utc.tm_min;
  if (name == "HOUR") return utc.tm_hour;
  if (name == "DAY") return utc.tm_wday == 0 ? 7 : utc.tm_wday;
  if (name == "DATE") return utc.tm_mday;
  if (name == "MONTH") return utc.tm_mon + 1;
  return name == "YEAR" ? utc.tm_year + 1900 : static_cast<double>(second);
}

Value Calendar(const Invocation& call) {
  call.first().series[0].points.clear();
  return OnGrid(std::move(call.first()), call.source,
                [&](const Series&, int64_t second) { return PartOfDate(call.name, second); });
}

Value Period(const Invocation& call) {
  return Operand::Scalar(static_cast<double>(call.first().series[0].period_s));
}

// ---- arrays

Value Metrics(const Invocation& call) {
  return call.source.Metrics(call.arguments.empty() ? "" : call.first().text);
}

Value Search(const Invocation& call) {
  const auto period_s = static_cast<int64_t>(call.Count(2, call.source.Period()));
  if (period_s == 0) return call.Needs("a period of at least a second");
  return call.source.Search(call.first().text, call.arguments[1].text, period_s);
}

Value MetricCount(const Invocation& call) {
  return Operand::Scalar(static_cast<double>(call.first().series.size()));
}

Value FirstOrLast(const Invocation& call) {
  const std::vector<Series>& all = call.first().series;
  if (all.empty()) return Operand::Of({});
  return Operand::Of(call.name == "FIRST" ? all.front() : all.back());
}

Value RemoveEmpty(const Invocation& call) {
  std::erase_if(call.first().series, [](const Series& series) { return series.points.empty(); });
  return std::move(call.first());
}

Value Slice(const Invocation& call) {
  std::vector<Series>& all = call.first().series;
  all.resize(std::min(all.size(), call.Count(2, SIZE_MAX)));
  all.erase(all.begin(),
            all.begin() + static_cast<ptrdiff_t>(std::min(all.size(), call.Count(1, 0))));
  return std::move(call.first());
}

// Series without points come last.
Value Sort(const Invocation& call) {
  const std::string& by = call.arguments[1].text;
  const std::string& order = call.arguments[2].text;
  if (!IsAmong(by, "AVG MIN MAX SUM") || !IsAmong(order, "ASC DESC"))
    return call.Needs("AVG, MIN, MAX or SUM, and ASC or DESC");
  std::vector<std::pair<double, Series*>> ranks;
  for (Series& series : call.first().series) {
    const double rank = ReduceOverTime(by, series) * (order == "ASC" ? 1 : -1);
    ranks.emplace_back(series.points.empty() || std::isnan(rank) ? INFINITY : rank, &series);
  }
  std::sort(ranks.begin(), ranks.end());
  ranks.resize(std::min(ranks.size(), call.Count(3, SIZE_MAX)));
  Operand sorted = Operand::Array({});
  for (const auto& [rank, series] : ranks) sorted.series.push_back(std::move(*series));
  return sorted;
}

struct Function {
  const char* names;
  // The kinds that each argument may have, in CloudWatch's notation.
  const char* parameters;
  size_t optional;  // so many of the last may be left out
  Value (*run)(const Invocation&);
};

constexpr Function kFunctions[] = {
    {"SUM AVG MIN MAX STDDEV DATAPOINT_COUNT", "TS or TS[]", 0, Reduced},
    {"ABS CEIL FLOOR LOG LOG10", "S or TS or TS[]", 0, Mapped},
    {"DIFF DIFF_TIME RATE RUNNING_SUM", "TS or TS[]", 0, Mapped},
    {"IF", "S or TS, S or TS, S or TS", 1, If},
    {"FILL", "TS or TS[], S or TS or String", 0, Fill},
    {"TIME_SERIES", "S", 0, Constant},
    {"MINUTE HOUR DAY DATE MONTH YEAR EPOCH", "TS", 0, Calendar},
    {"PERIOD", "TS", 0, Period},
    {"METRICS", "String", 1, Metrics},
    {"SEARCH", "String, String, S", 1, Search},
    {"METRIC_COUNT", "TS[]", 0, MetricCount},
    {"FIRST LAST", "TS[]", 0, FirstOrLast},
    {"REMOVE_EMPTY", "TS[]", 0, RemoveEmpty},
    {"SLICE", "TS[], S, S", 1, Slice},
    {"SORT", "TS[], String, String, S", 1, Sort},
};

bool Takes(const Function& function, const std::vector<Operand>& arguments) {
  constexpr const char* kKindNames[] = {"S", "TS", "TS[]", "String"};
  const std::vector<std::string> kinds = absl::StrSplit(function.parameters, ',');
  if (arguments.size() > kinds.size() || arguments.size() + function.optional < kinds.size())
    return false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!IsAmong(kKindNames[static_cast<int>(arguments[i].kind)], kinds[i])) return false;
  }
  return true;
}

}  // namespace

Value CallFunction(const std::string& name, std::vector<Operand> arguments, MathSource& source) {
  const Invocation call{name, arguments, source};
  for (const Operand& argument : arguments) {
    if (absl::Status spent = source.Spend(argument.Size()); !spent.ok()) return spent;
  }
  for (const Function& function : kFunctions) {
    if (!IsAmong(name, function.names)) continue;
    return Takes(function, arguments) ? function.run(call) : call.Needs(function.parameters);
  }
  return absl::InvalidArgumentError(absl::StrCat("The function ", name, " is not supported."));
}

}  // namespace openefs::control::cloudwatch
