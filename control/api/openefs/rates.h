// The guaranteed and the highest rate of a file system or an access point.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include "control/api/efs/call.h"
#include "proto/meter.pb.h"

namespace openefs::control::api {

// Takes GuaranteedMibps and HighestMibps. A rate that is left out stays, and 0 removes a rate.
std::optional<ApiError> SetRates(const efs::Input& input, pb::Rates* rates);

// The same two members.
boost::json::object DescribeRates(const pb::Rates& rates);

}  // namespace openefs::control::api
