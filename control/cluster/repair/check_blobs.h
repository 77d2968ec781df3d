// What the metadata knows of blobs that data nodes have.
#pragma once

#include <set>
#include <vector>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// An answer of `group` for each of `ids`, in their order.
absl::StatusOr<pb::CheckBlobsResult> CheckBlobs(JobContext& context, GroupId group,
                                                const std::vector<BlobId>& ids);

// Those of `ids` that nothing refers to and nothing ever will: of one that a group knows, or that
// may still be committed, nothing is said. How old a blob is every group judges by its own time
// (metadata/ops/maintenance/condemn_blobs.h). An error of any group is an error of all.
absl::StatusOr<std::set<BlobId>> GarbageAmong(JobContext& context, std::vector<BlobId> ids);

}  // namespace openefs::control
