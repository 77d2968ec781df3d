// A segment that any replica reads for the holder of leases (pb::LeasedRead).
#pragma once

#include <memory>

#include "metadata/kv/kv.h"
#include "metadata/state/context.h"

namespace openefs::metadata {

// As ReadSegment, and sets `leased_read` in the response. Its inodes follow from the rows that were
// read, so a result that depends on anything else is never taken for a leased one.
void ReadLeasedSegment(std::unique_ptr<KvSnapshot> state, ApplyEnvironment& environment,
                       const pb::SegmentRequest& request, uint64_t pause_at_rows,
                       pb::SegmentResponse* response);

}  // namespace openefs::metadata
