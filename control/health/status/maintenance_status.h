// What status says about the hosts that are in maintenance. Pure.
#pragma once

#include <boost/json/array.hpp>
#include <vector>

#include "control/health/status/verdict.h"

namespace openefs::control {

// By its own window, or by that of the whole cluster.
bool IsInMaintenance(const Observation& seen, const ClusterHost& host);

// One for each window. They replace the findings about hosts that are in maintenance and down.
std::vector<HealthFinding> MaintenanceFindings(const Observation& seen);

boost::json::array DescribeMaintenance(const Observation& seen);

}  // namespace openefs::control
