// The first argument of CloudWatch's SEARCH, such as
// {AWS/EFS,FileSystemId} MetricName="TotalIOBytes" NOT fs-0123.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include "absl/status/statusor.h"

namespace openefs::control::cloudwatch {

// Namespace, MetricName and the dimensions of a metric, by their names.
using Properties = std::map<std::string, std::string>;
using SearchTerm = std::function<bool(const Properties&)>;

// Matches the metrics of this namespace that have exactly these dimensions.
SearchTerm OfSchema(std::string space, std::set<std::string> dimensions);

// INVALID_ARGUMENT says what is wrong with the text. All metrics belong to `account`.
absl::StatusOr<SearchTerm> ParseSearchTerm(const std::string& text, const std::string& account);

}  // namespace openefs::control::cloudwatch
