// What NFSv4.0 puts around operations, because it has no sessions: who asks follows from a client
// id or a stateid among the arguments, and what opens and locks is counted for its owner (RFC 7530
// 9.1.7). The last such request of an owner is answered again as it was; results stand in the same
// write as the effects.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// ApplyOperation for a segment of NFSv4.0; also for what only reads. Sets context.client_id.
//
// Errors beside the operation's own: FS_STALE_CLIENTID, FS_BAD_STATEID (no such state, or one that
// has to be confirmed first), FS_EXPIRED (its client is gone), FS_BAD_SEQID.
void ApplyForOwner(OperationContext& context, const pb::Operation& operation,
                   pb::OperationResult* result);

// Sets context.client_id for an operation that has run before, if its client is still there.
void IdentifyAgain(OperationContext& context, const pb::Operation& operation);

}  // namespace openefs::metadata
