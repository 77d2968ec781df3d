#include "control/api/cloudwatch/metric_math.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>
#include "absl/strings/ascii.h"
#include "control/api/cloudwatch/math_functions.h"
#include "control/api/cloudwatch/scanner.h"

namespace openefs::control::cloudwatch {
namespace {

using OperandKind = Operand::Kind;

struct Operator {
  const char* sign;
  int precedence;
  double (*apply)(double, double);
};

template <typename Function>
double Apply(double left, double right) {
  return Function()(left, right);
}
double Divide(double left, double right) { return right == 0 ? NAN : left / right; }
double Power(double left, double right) { return std::pow(left, right); }

constexpr int kPower = 6;
constexpr Operator kMinus = {"-", 4, Apply<std::minus<>>};
// A sign stands before those that it begins with.
constexpr Operator kOperators[] = {
    {"OR", 1, Apply<std::logical_or<>>},
    {"||", 1, Apply<std::logical_or<>>},
    {"AND", 2, Apply<std::logical_and<>>},
    {"&&", 2, Apply<std::logical_and<>>},
    {"==", 3, Apply<std::equal_to<>>},
    {"!=", 3, Apply<std::not_equal_to<>>},
    {"<=", 3, Apply<std::less_equal<>>},
    {">=", 3, Apply<std::greater_equal<>>},
    {"<", 3, Apply<std::less<>>},
    {">", 3, Apply<std::greater<>>},
    {"+", 4, Apply<std::plus<>>},
    kMinus,
    {"*", 5, Apply<std::multiplies<>>},
    {"/", 5, Divide},
    {"^", kPower, Power},
};

// Computes the value while it descends through the text.
class Evaluator {
 public:
  Evaluator(absl::string_view text, MathSource& source) : text_(text), source_(source) {}

  Value Whole() {
    Value value = Expression(0, 0);
    return !value.ok() || text_.AtEnd() ? std::move(value) : text_.Expected("an operator");
  }

 private:
  // Takes operators of `precedence` and higher. Only powers group from the right.
  Value Expression(int precedence, int depth) {
    Value value = Factor(depth);
    while (value.ok()) {
      const Operator* next = TakeOperator(precedence);
      if (next == nullptr) break;
      value = Compute(*next, *value, Expression(std::min(next->precedence + 1, kPower), depth + 1));
    }
    return value;
  }

  const Operator* TakeOperator(int precedence) {
    for (const Operator& one : kOperators) {
      if (one.precedence >= precedence && text_.Take(one.sign)) return &one;
    }
    return nullptr;
  }

  Value Compute(const Operator& operation, const Operand& left, const Value& right) {
    if (!right.ok()) return right;
    const auto [narrower, wider] = std::minmax(left.kind, right->kind);
    if (wider == OperandKind::kText || narrower == OperandKind::kArray) {
      return text_.Expected("numbers or time series, and at most one array, as operands");
    }
    const absl::Status spent =
        source_.Spend(left.Size() * std::max<size_t>(right->series.size(), 1) +
                      right->Size() * std::max<size_t>(left.series.size(), 1));
    return spent.ok() ? Value(Combine(operation.apply, left, *right)) : spent;
  }

  Value Factor(int depth) {
    if (depth > kMaxNesting) return text_.Expected("less nesting");
    if (text_.Take("+")) return Factor(depth + 1);
    if (text_.Take("-")) return Compute(kMinus, Operand::Scalar(0), Expression(kPower, depth + 1));
    if (text_.Take("(")) return Closed(Expression(0, depth + 1));
    if (text_.Take("[")) return Array(depth + 1);
    if (auto quoted = text_.TakeQuoted())
      return Operand{.kind = OperandKind::kText, .text = *quoted};
    if (auto number = text_.TakeNumber()) return Operand::Scalar(*number);
    if (absl::ascii_islower(text_.Peek())) return source_.Find(text_.TakeWord());
    if (absl::ascii_isupper(text_.Peek())) return FunctionOrWord(depth + 1);
    return text_.Expected("a number, an id or a function");
  }

  Value FunctionOrWord(int depth) {
    const std::string name = text_.TakeWord();
    if (!text_.Take("(")) return Operand{.kind = OperandKind::kText, .text = name};
    auto arguments = List(")", depth);
    if (!arguments.ok()) return arguments.status();
    return CallFunction(name, *std::move(arguments), source_);
  }

  Value Array(int depth) {
    auto parts = List("]", depth);
    if (!parts.ok()) return parts.status();
    Operand array = Operand::Array({});
    for (Operand& part : *parts) {
      if (part.kind != OperandKind::kSeries && part.kind != OperandKind::kArray)
        return text_.Expected("only time series in the array");
      for (Series& series : part.series) array.series.push_back(std::move(series));
    }
    return array;
  }

  absl::StatusOr<std::vector<Operand>> List(const char* end, int depth) {
    std::vector<Operand> all;
    while (!text_.Take(end)) {
      if (!all.empty() && !text_.Take(",")) return text_.Expected(end);
      Value next = Expression(0, depth);
      if (!next.ok()) return next.status();
      all.push_back(*std::move(next));
    }
    return all;
  }

  Value Closed(Value inner) {
    return !inner.ok() || text_.Take(")") ? std::move(inner) : text_.Expected(")");
  }

  Scanner text_;
  MathSource& source_;
};

}  // namespace

Value Evaluate(const std::string& expression, MathSource& source) {
  return Evaluator(expression, source).Whole();
}

}  // namespace openefs::control::cloudwatch
