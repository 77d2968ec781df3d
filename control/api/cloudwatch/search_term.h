// The first argument of CloudWatch's SEARCH, such as
// {AWS/EFS,FileSystemId} MetricName="TotalIOBytes" NOT fs-0123.
#pragma once

#include <functional>
#include <map>
#include <string>
#include "absl/status/statusor.h"

namespace openefs::control::cloudwatch {

// Namespace, MetricName and the dimensions of a metric, by their names.
using Properties = std::map<std::string, std::string>;
using SearchTerm = std::function<bool(const Properties&)>;

// INVALID_ARGUMENT says what is wrong with the text.
absl::StatusOr<SearchTerm> ParseSearchTerm(const std::string& text);

}  // namespace openefs::control::cloudwatch
