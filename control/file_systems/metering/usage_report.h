// What file systems have used in each month, in the units of an EFS bill.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Visits the months of all file systems in order. `month` is like 202612; 0: all months. Blocks.
absl::Status ForEachMonth(metadata::MetadataClient& client, uint32_t month,
                          absl::FunctionRef<void(const pb::MeterMonth&)> visit);

// One line of the report. docs/users/metering.md explains the members.
boost::json::object DescribeMonth(const pb::MeterMonth& month);

}  // namespace openefs::control
