// No segment changes what a front-end has leased. The driver judges a segment by the rows that it
// has changed, so no operation has to know of leases, and none can forget them.
#pragma once

#include "metadata/state/context.h"

namespace openefs::metadata {

// After a segment has run from `mark` on. True: leases were in its way. It is then undone whole and
// the recalls are logged. `response` names their rows, and the segment may run again when they are
// gone.
[[nodiscard]] bool YieldToLeases(Transaction& txn, ApplyEnvironment& environment,
                                 const pb::SegmentRequest& request, size_t mark,
                                 pb::SegmentResponse* response);

// Whether the segment was undone in this way.
bool AwaitsLeases(const pb::SegmentResponse& response);

}  // namespace openefs::metadata
