// Runs an operation of a client in a shard of a Max I/O file system (docs/internals/sharding.md).
#pragma once

#include "metadata/state/context.h"

namespace openefs::metadata {

// As ApplyOperation, if the shard and the crossing have all that the operation needs and no other
// transaction has locked it. Otherwise the result is FS_DETOUR.
void ApplyInShard(OperationContext& context, const pb::Operation& operation,
                  pb::OperationResult* result);

// Whether a segment may begin in its shard. If not, `response` has the reason.
bool EnterShard(const Transaction& txn, const pb::SegmentRequest& request,
                pb::SegmentResponse* response);

}  // namespace openefs::metadata
