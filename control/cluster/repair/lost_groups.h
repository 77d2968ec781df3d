// Placement groups that files use and the cluster map lacks, because group 0 has gone back to a
// time before they were defined. Their fragments are still on the data nodes, and show each group's
// code and members.
#pragma once

#include <cstdint>
#include <memory>
#include <set>

#include "absl/status/statusor.h"
#include "control/cluster/nodes/data_nodes.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// The generation of restored groups that had been added. Their own is not known.
inline constexpr uint32_t kRestoredGeneration = 100;

// Their ids. An error of any metadata group is an error of all.
absl::StatusOr<std::set<uint16_t>> FindLostGroups(const std::shared_ptr<StopSignal>& signal,
                                                  metadata::MetadataClient& client,
                                                  const pb::ClusterState& state);

// Defines those of `ids` again of which the nodes that answer have enough to read a blob. Returns
// how many.
absl::StatusOr<size_t> RestoreLostGroups(JobContext& context, DataNodes& nodes,
                                         const std::set<uint16_t>& ids);

}  // namespace openefs::control
