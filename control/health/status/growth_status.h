// What status says of a cluster that began on one host, until its data and metadata have spread.
#pragma once

#include <set>
#include <vector>

#include "control/health/status/observation.h"
#include "control/health/status/verdict.h"

namespace openefs::control {

// The metadata groups that have one voter by design: the cluster is still on its first host, or
// two more replicas are catching up.
std::set<GroupId> FindUnspreadMetadataGroups(const Observation& seen);

struct GrowthProgress {
  int placement_groups = 0;  // of Regional pools
  int placement_groups_left = 0;
  int metadata_groups_left = 0;
};
GrowthProgress MeasureGrowth(const Observation& seen);

// All are notes, and the first puts the data at risk. Empty once everything has spread.
std::vector<HealthFinding> GrowthFindings(const Observation& seen);

}  // namespace openefs::control
