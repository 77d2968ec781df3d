// How nodes report their hard limits, so that `cluster status` warns before one is reached.
#pragma once

#include <cstdint>
#include <string>

#include "proto/common.pb.h"

namespace openefs {

// `name` needs a row in control/health/status/limit_checks.cc. An empty `scope` is the cluster.
pb::LimitUse LimitUseOf(std::string name, uint64_t used, uint64_t limit, std::string scope = "");

// Of this process, as counted within the last few seconds. The limit is the number at which
// listeners refuse connections. Any thread.
pb::LimitUse FileDescriptorUse(std::string scope);

// Listeners leave the other descriptors to the stores.
constexpr uint64_t DescriptorsForConnections(uint64_t soft_limit) { return soft_limit / 4 * 3; }

}  // namespace openefs
