// CloudWatch's SEARCH over the metrics of the caller's file systems.
#pragma once

#include <string>
#include <vector>
#include "control/api/cloudwatch/metrics.h"
#include "control/api/cloudwatch/operand.h"
#include "control/api/cloudwatch/search_term.h"
#include "control/api/efs/call.h"

namespace openefs::control::cloudwatch {

struct FoundMetric {
  const Metric* metric = nullptr;
  std::string file_system;
  std::string label = {};  // what tells it from the others
};

struct Sought {
  SearchTerm matches;
  size_t length = 0;  // of the text that says so
  size_t most = SIZE_MAX;
};

// The metrics of one file system stand together. The work is spent at `source`. Blocks.
absl::StatusOr<std::vector<FoundMetric>> SearchMetrics(const efs::Call& call, const Sought& sought,
                                                       MathSource& source);

}  // namespace openefs::control::cloudwatch
