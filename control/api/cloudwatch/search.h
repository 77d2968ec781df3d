// CloudWatch's SEARCH over the metrics of the caller's file systems.
#pragma once

#include <string>
#include <vector>
#include "control/api/cloudwatch/metrics.h"
#include "control/api/cloudwatch/operand.h"
#include "control/api/efs/call.h"

namespace openefs::control::cloudwatch {

struct FoundMetric {
  const Metric* metric = nullptr;
  std::string file_system;
  std::string label = {};  // what tells it from the others
};

// Returns at most the first 500, as CloudWatch does; those of one file system stand together.
// INVALID_ARGUMENT: the term is wrong. The work is spent at `source`. Blocks.
absl::StatusOr<std::vector<FoundMetric>> SearchMetrics(const efs::Call& call,
                                                       const std::string& term, MathSource& source);

}  // namespace openefs::control::cloudwatch
