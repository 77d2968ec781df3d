// OPENEFS_TEST_SCALE=small scales a cluster down for the tests of the whole program. Nothing stored
// depends on the setting: a process without it only adds the placement groups that a pool lacks.
#pragma once

#include <cstdint>

namespace openefs::control {

// Rebalancing and reconciliation take time for every placement group, even for an empty one.
uint32_t ScaledPlacementGroups(uint32_t production_count);

// For the long waits of background jobs.
int64_t ScaledWaitMs(int64_t production_ms);

}  // namespace openefs::control
