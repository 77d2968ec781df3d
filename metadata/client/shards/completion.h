// Adds to results what other shards have: attributes of the entries of a READDIR, the parts of a
// spread directory, and the verdicts on stateids of several shards. It only reads.
#pragma once

#include "metadata/client/shards/shard_client.h"

namespace openefs::metadata {

// Both arguments outlive the task.
Task<absl::Status> Complete(ShardClient& client, const pb::SegmentRequest& request,
                            pb::SegmentResponse* response);

}  // namespace openefs::metadata
