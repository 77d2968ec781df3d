// Counts the rounds in which this cluster was the bucket's only writer, with one history.
//
// Each round draws a token, adds it to the record, and then stores it as an object. A token that
// the record lacks belongs to a clone, or to this cluster before it went back in time. Each writer
// keeps its own object, so no write of one hides the other. Calls block.
#pragma once

#include <cstdint>

#include "control/core/scheduler/job.h"
#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

// Counts a round, unless `sweep` is no longer the record's round. Sets the record's `stop` if there
// is another writer, or if a metadata group was recovered.
absl::Status CountRound(JobContext& context, const Bucket& bucket, const pb::BucketSweep& sweep,
                        uint64_t cluster_ms);

// Lifts the stop, until another writer shows itself again. All garbage waits its whole time anew.
absl::Status TakeOverBucket(JobContext& context, const Bucket& bucket);

}  // namespace openefs::control
