// What status says about violated invariants (common/violations.h). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/health/status/verdict.h"

namespace openefs::control {

// A sentence for each stopped job, and then for each other violation that a metadata node reports.
std::vector<std::string> DescribeViolations(const Observation& seen);

// One finding for all of them.
std::optional<HealthFinding> ViolationFinding(const Observation& seen);

}  // namespace openefs::control
