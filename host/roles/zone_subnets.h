// Where mount targets of `openefs dev` get their addresses.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/resources/network.h"

namespace openefs {

// `range` (such as "172.18.128.0/17") in equal parts, one for each zone. Empty: loopback addresses,
// 127.ZONE.0.0/16, which every machine has. INVALID_ARGUMENT: no range, or too small a one.
absl::StatusOr<std::vector<control::ZoneSubnet>> ZoneSubnets(const std::string& range,
                                                             const std::vector<std::string>& zones);

}  // namespace openefs
