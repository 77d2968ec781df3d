// The bucket for cold classes in status: its costs, and the progress of its draining.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "control/health/status/observation.h"
#include "control/health/status/verdict.h"

namespace openefs::control {

// Null, or no lines, without a bucket.
boost::json::value DescribeBucket(const Observation& seen);
std::vector<std::string> DescribeBucketCosts(const Observation& seen);

std::string DescribeDrain(const BucketReport& report);

// For a bucket whose requests fail.
Remedy RepairBucket();

// Sets the gauges, which a cluster that never had a bucket lacks.
void ExportBucket(const Observation& seen);

}  // namespace openefs::control
