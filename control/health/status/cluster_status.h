// What `openefs cluster status --json` and the API say of a cluster.
#pragma once

#include <boost/json/object.hpp>

#include "control/cluster/nodes/metadata_nodes.h"
#include "control/health/status/observation.h"

namespace openefs::control {

// `metadata` is that of the observer. The keys are in docs/operators/monitoring.md.
boost::json::object DescribeCluster(const MetadataNodes& metadata, const Observation& seen);

}  // namespace openefs::control
