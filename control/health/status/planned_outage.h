// How much of a cluster's state its maintenance explains, so that alerts can leave that out.
#pragma once

#include <map>
#include <string>

#include "control/health/status/verdict.h"

namespace openefs::control {

struct PlannedOutage {
  // For every zone: a host of it is in maintenance, and all its other hosts are up.
  std::map<std::string, bool> by_zone;
  // The same holds for the cluster, the data is safe, and every zone's clients have a front-end.
  bool of_cluster = false;
};

PlannedOutage FindPlannedOutage(const Observation& seen, const ClusterVerdict& verdict);

}  // namespace openefs::control
