// Finds the placement groups that may have an unreadable blob, without listing any group's blobs.
//
// A fragment is missing only if its node is down, if its node has lost fragments that
// reconciliation has not looked for yet, or if its blob is in the repair queue.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "control/cluster/nodes/data_nodes.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// The groups in which some blob may have no fragment to spare, and those with a slot that moves. An
// error of any metadata group is an error of all.
absl::StatusOr<std::set<uint16_t>> FindGroupsAtRisk(JobContext& context, DataNodes& nodes);

}  // namespace openefs::control
