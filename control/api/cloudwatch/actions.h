// The actions of CloudWatch, one in each file of this folder, and the errors that they share.
#pragma once

#include <string>
#include <utility>
#include "control/api/efs/call.h"

namespace openefs::control::cloudwatch {

ApiResult GetMetricData(const efs::Call& call);
ApiResult GetMetricStatistics(const efs::Call& call);
ApiResult ListMetrics(const efs::Call& call);

inline ApiError InvalidValue(std::string message) {
  return {400, "InvalidParameterValue", std::move(message), {}};
}

}  // namespace openefs::control::cloudwatch
