// Turns at the locks of a shard. Waiters ask again after a pause, so a client that begins one
// transaction after the other would always be there first. Therefore a client that was waited for
// *rests*: it takes no lock in the shard for twice as long as it held the last one.
#pragma once

#include <optional>

#include "metadata/state/context.h"

namespace openefs::metadata {

// Whether the rules, and the front-end that has sent the ShardVisit, know of rests.
bool CanRest(const OperationContext& context);

// The operation has to wait for `leg`.
void NoteWaiter(OperationContext& context, pb::Leg leg);

// `leg` ends.
void BeginRest(OperationContext& context, const pb::Leg& leg);

// The rest that the operation of a ShardVisit has to sit out before it takes a lock.
std::optional<pb::Rest> DueRest(const OperationContext& context);

}  // namespace openefs::metadata
