#include "control/api/cloudwatch/metric_math.h"

#include <algorithm>
#include <cmath>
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

// Computes the value while it descends through the text.
class Evaluator {
 public:
  Evaluator(absl::string_view text, FindOperand find, SpendWork spend)
      : text_(text), rest_(text), find_(find), spend_(spend) {}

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
    return !rest_.empty() && absl::ascii_islower(rest_.front()) ? find_(TakeId()) : Number();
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
      return Expected("a number, an id or PERIOD(), which is the only function here,");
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
  const FindOperand find_;
  const SpendWork spend_;
};

}  // namespace

Result Evaluate(const std::string& expression, FindOperand find, SpendWork spend) {
  return Evaluator(expression, find, spend).Whole();
}

}  // namespace openefs::control::cloudwatch
