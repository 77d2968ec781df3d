// The hard limits of a cluster and how much of each is used (common/limit_use.h).
#pragma once

#include <cstdint>
#include <vector>

#include "control/health/status/observation.h"
#include "proto/common.pb.h"

namespace openefs::control {

// The fullest use of each limit, ordered by name.
std::vector<pb::LimitUse> FullestLimits(const Observation& seen);

// Rounded down, so 100 means that the limit is reached.
inline uint64_t PercentUsed(const pb::LimitUse& use) { return use.used() * 100 / use.limit(); }

}  // namespace openefs::control
