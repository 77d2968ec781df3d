// The MetricDataQueries of one request. Each is computed once, when it is first needed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include "control/api/cloudwatch/history.h"
#include "control/api/cloudwatch/metric_math.h"

namespace openefs::control::cloudwatch {

// INVALID_ARGUMENT says what is wrong with the request.
class Queries {
 public:
  explicit Queries(const efs::Call& call) : call_(call), history_(call) {}

  absl::Status Add(const efs::Input& query);
  // Blocks. `depth` counts the expressions that wait for this value.
  absl::StatusOr<Operand> Find(const std::string& id, int depth = 0);

  // Whether further queries should wait for the next page.
  bool HasWorkedEnough() const;

 private:
  absl::StatusOr<Operand> Compute(const efs::Input& query, int depth);
  absl::StatusOr<Operand> ReadMetric(const efs::Input& stat);
  absl::Status Spend(size_t points);

  const efs::Call& call_;
  History history_;
  std::map<std::string, efs::Input> queries_;
  std::vector<std::string> metric_ids_;  // of those that are no expressions
  std::map<std::string, Operand> values_;
  int64_t points_ = 0;  // that were computed or copied
};

}  // namespace openefs::control::cloudwatch
