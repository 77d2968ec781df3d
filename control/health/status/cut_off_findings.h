// What cluster status says about nodes that run, but that several zones cannot reach.
#pragma once

#include <vector>

#include "control/health/status/verdict.h"

namespace openefs::control {

// For a link that connects but loses full-sized packets.
Remedy LargePacketRemedy();

// One finding for the nodes that have the same role, zone and fault. The remedies only look: a
// restart cures nothing, and a replacement would discard intact disks.
std::vector<HealthFinding> FindCutOffNodes(const Observation& seen);

}  // namespace openefs::control
