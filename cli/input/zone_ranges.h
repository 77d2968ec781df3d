// Ranges of addresses for mount targets, as options name them.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"

namespace openefs::cli {

// Each "az-a=10.0.1.128/25". INVALID_ARGUMENT for anything else.
absl::StatusOr<std::vector<SubnetConfig>> ParseZoneRanges(const std::vector<std::string>& texts);

}  // namespace openefs::cli
