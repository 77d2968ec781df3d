// Which file systems a segment is about, so that the driver can refuse it where they are not
// served.
#pragma once

#include "metadata/state/context.h"

namespace openefs::metadata {

// Whether the group serves the file system to which the segment is addressed, and every one that
// its operations name. Operations that go through several file systems skip the others themselves.
bool ServesSegment(const Transaction& txn, const ApplyEnvironment& environment,
                   const pb::SegmentRequest& request);

}  // namespace openefs::metadata
