#include "control/api/cloudwatch/metric_math.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace openefs::control::cloudwatch {
namespace {

// Every level of parentheses and every sign takes room on the stack.
constexpr int kMaxDepth = 32;

using Result = absl::StatusOr<Operand>;

double Apply(char operation, double left, double right) {
  if (operation == '+') return left + right;
  if (operation == '-') return left - right;
  if (operation == '*') return left * right;
  return right == 0 ? NAN : left / right;
}

double ValueAt(const Operand& operand, int64_t second) {
  const auto point = operand.points.find(second);
  return point == operand.points.end() ? operand.scalar.value_or(0) : point->second;
}

Operand Combine(char operation, const Operand& left, const Operand& right) {
  if (left.scalar && right.scalar) return {.scalar = Apply(operation, *left.scalar, *right.scalar)};
  Operand result;
  for (const Operand* side : {&left, &right}) {
    for (const auto& [second, unused] : side->points) {
      const double value = Apply(operation, ValueAt(left, second), ValueAt(right, second));
      if (std::isfinite(value)) result.points.insert(result.points.end(), {second, value});
    }
  }
  return result;
}

// `values` is not empty.
double Reduce(absl::string_view function, const std::vector<double>& values) {
  if (function == "MIN") return *std::min_element(values.begin(), values.end());
  if (function == "MAX") return *std::max_element(values.begin(), values.end());
  const double sum = std::accumulate(values.begin(), values.end(), 0.0);
  return function == "AVG" ? sum / static_cast<double>(values.size()) : sum;
}

Operand ReduceOverTime(absl::string_view function, const Operand& series) {
  std::vector<double> values;
  for (const auto& [second, value] : series.points) values.push_back(value);
  return {.scalar = values.empty() ? series.scalar.value_or(NAN) : Reduce(function, values)};
}

Operand ReduceAtEachTime(absl::string_view function, const std::vector<Operand>& all) {
  absl::btree_map<int64_t, std::vector<double>> columns;
  for (const Operand& series : all) {
    for (const auto& [second, value] : series.points) columns[second].push_back(value);
  }
  Operand result;
  for (const auto& [second, values] : columns) {
    if (const double value = Reduce(function, values); std::isfinite(value))
      result.points[second] = value;
  }
  return result;
}

// Computes the value while it descends through the text.
class Evaluator {
 public:
  Evaluator(absl::string_view text, const std::vector<std::string>& metric_ids, FindOperand find,
            SpendWork spend)
      : text_(text), rest_(text), metric_ids_(metric_ids), find_(find), spend_(spend) {}

  Result Whole() {
    Result value = Sum(0);
    return !value.ok() || rest_.empty() ? std::move(value) : Expected("one of + - * /");
  }

 private:
  Result Sum(int depth) { return Chain("+-", &Evaluator::Product, depth); }
  Result Product(int depth) { return Chain("*/", &Evaluator::Factor, depth); }

  Result Chain(absl::string_view operations, Result (Evaluator::*part)(int), int depth) {
    Result value = (this->*part)(depth);
    while (value.ok()) {
      const std::optional<char> operation = Take(operations);
      if (!operation) break;
      value = Compute(*operation, *value, (this->*part)(depth));
    }
    return value;
  }

  Result Compute(char operation, const Operand& left, const Result& right) {
    if (!right.ok()) return right;
    const absl::Status spent = spend_(std::max(left.points.size(), right->points.size()));
    return spent.ok() ? Result(Combine(operation, left, *right)) : spent;
  }

  Result Factor(int depth) {
    if (depth > kMaxDepth) return Expected("less nesting");
    if (const auto sign = Take("+-")) return Compute(*sign, {.scalar = 0}, Factor(depth + 1));
    if (Take("(")) return Closed(Sum(depth + 1));
    if (absl::ConsumePrefix(&rest_, "PERIOD")) return Period(depth);
    for (const char* function : {"SUM", "AVG", "MIN", "MAX"}) {
      if (!absl::ConsumePrefix(&rest_, function)) continue;
      return Take("(") ? Closed(Reduced(function, depth + 1)) : Expected("(");
    }
    return !rest_.empty() && absl::ascii_islower(rest_.front()) ? find_(TakeId()) : Number();
  }

  Result Reduced(const char* function, int depth) {
    if (Take("[")) return ReducedList(function, depth);
    if (absl::ConsumePrefix(&rest_, "METRICS")) {
      return Take("(") ? Closed(ReducedMetrics(function)) : Expected("(");
    }
    const Result series = Sum(depth);
    return series.ok() ? ReduceOverTime(function, *series) : series;
  }

  Result ReducedList(const char* function, int depth) {
    std::vector<Operand> all;
    do {
      Result series = Sum(depth);
      if (!series.ok()) return series;
      if (series->scalar) return Expected("a time series");
      all.push_back(*std::move(series));
    } while (Take(","));
    return Take("]") ? ReduceAtEachTime(function, all) : Expected("]");
  }

  Result ReducedMetrics(const char* function) {
    const bool is_filtered = Take("\"'").has_value();
    const std::string part = is_filtered ? TakeId() : "";
    if (is_filtered && !Take("\"'")) return Expected("a closing quote");
    if (absl::Status spent = spend_(metric_ids_.size()); !spent.ok()) return spent;
    std::vector<Operand> all;
    for (const std::string& id : metric_ids_) {
      if (id.find(part) == std::string::npos) continue;
      Result series = find_(id);
      if (!series.ok()) return series;
      all.push_back(*std::move(series));
    }
    return ReduceAtEachTime(function, all);
  }

  Result Period(int depth) {
    if (!Take("(")) return Expected("(");
    const Result metric = Closed(Factor(depth + 1));
    if (!metric.ok()) return metric;
    if (metric->period_s == 0) return Expected("the id of a metric in PERIOD()");
    return Operand{.scalar = metric->period_s};
  }

  Result Closed(Result inner) {
    return !inner.ok() || Take(")") ? std::move(inner) : Expected(")");
  }

  Result Number() {
    double number = 0;
    const auto read = absl::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    if (read.ec != std::errc() || !std::isfinite(number)) {
      return Expected("a number, an id, PERIOD, SUM, AVG, MIN or MAX");
    }
    rest_.remove_prefix(read.ptr - rest_.data());
    return Operand{.scalar = number};
  }

  std::string TakeId() {
    const auto is_part = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
    std::string id(rest_.begin(), std::find_if_not(rest_.begin(), rest_.end(), is_part));
    rest_.remove_prefix(id.size());
    return id;
  }

  // Skips blanks, and takes the next character if it is one of these.
  std::optional<char> Take(absl::string_view characters) {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    if (rest_.empty() || characters.find(rest_.front()) == characters.npos) return std::nullopt;
    return std::exchange(rest_, rest_.substr(1)).front();
  }

  Result Expected(const char* what) const {
    return absl::InvalidArgumentError(absl::StrCat("Error in expression '", text_, "': expected ",
                                                   what, " at character ",
                                                   text_.size() - rest_.size() + 1, "."));
  }

  const absl::string_view text_;
  absl::string_view rest_;
  const std::vector<std::string>& metric_ids_;
  const FindOperand find_;
  const SpendWork spend_;
};

}  // namespace

Result Evaluate(const std::string& expression, const std::vector<std::string>& metric_ids,
                FindOperand find, SpendWork spend) {
  return Evaluator(expression, metric_ids, find, spend).Whole();
}

}  // namespace openefs::control::cloudwatch
