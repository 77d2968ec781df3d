// The SELECT statement of CloudWatch Metrics Insights. Pure.
#pragma once

#include <string>
#include <vector>
#include "control/api/cloudwatch/search_term.h"

namespace openefs::control::cloudwatch {

// One statement or SEARCH gives at most so many series, as in CloudWatch.
inline constexpr size_t kMaxSeries = 500;

struct Select {
  std::string statistic;  // such as "Average"; over the samples of all metrics of a group
  SearchTerm matches;
  std::vector<std::string> group_by;  // names of dimensions
  std::string order_by;               // a statistic over the points of a series; empty: by label
  bool descending = false;
  size_t limit = kMaxSeries;
};

bool IsSelect(const std::string& expression);
// INVALID_ARGUMENT says what is wrong with the text. All metrics belong to `account`.
absl::StatusOr<Select> ParseSelect(const std::string& text, const std::string& account);

}  // namespace openefs::control::cloudwatch
