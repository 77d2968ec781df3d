// The part of CloudWatch's metric math that dashboards of EFS use: numbers, the ids of other
// queries, + - * /, parentheses, PERIOD(id), and SUM, AVG, MIN and MAX of a series, of [a, b] or of
// METRICS("part of an id").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace openefs::control::cloudwatch {

// A time series or a single number.
struct Operand {
  absl::btree_map<int64_t, double> points = {};  // by second
  std::optional<double> scalar = {};
  int64_t period_s = 0;  // 0: it is not a metric
};

using FindOperand = absl::FunctionRef<absl::StatusOr<Operand>(const std::string& id)>;
// Is asked before so many points are computed.
using SpendWork = absl::FunctionRef<absl::Status(size_t points)>;

// As in CloudWatch, a point that one of two series lacks counts as 0, and a division by 0 gives no
// point. INVALID_ARGUMENT says what is wrong with the expression. Errors of `find` and `spend` are
// passed on.
absl::StatusOr<Operand> Evaluate(const std::string& expression,
                                 const std::vector<std::string>& metric_ids, FindOperand find,
                                 SpendWork spend);

}  // namespace openefs::control::cloudwatch
