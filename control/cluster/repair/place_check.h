// Whether a data node has what it must have to hold a place of a placement group.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/nodes/data_nodes.h"
#include "control/cluster/repair/comparison.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

struct PlaceCheck {
  uint64_t blobs = 0;  // in use when the metadata was asked
  std::vector<Stretch::Lacking>
      lacking;  // those whose fragment the node does not have, or not whole
};

// Compares all blobs in use of `group` with what `node` has of their fragments `place`.
// Blobs up to `after` are left out.
// UNAVAILABLE: not all were heard, and nothing is said.
absl::StatusOr<PlaceCheck> CheckPlace(JobContext& context, DataNodes& nodes,
                                      const pb::PlacementGroup& group, uint32_t place, NodeId node,
                                      BlobId after = {});

// Of `blobs` of the group those whose fragment `place` nobody has and nobody can rebuild, as too
// few others are left. Nodes that were given up by `now_ms` (placement_plan.h) are not waited for.
// UNAVAILABLE: another node that has a place does not answer, or is down and may bring something
// back; or so many were given up that no blob of the group can be read without them.
absl::StatusOr<std::set<BlobId>> LostForPlace(JobContext& context, DataNodes& nodes,
                                              const pb::PlacementGroup& group, uint32_t place,
                                              const std::set<BlobId>& blobs, uint64_t now_ms);

}  // namespace openefs::control
