// Which client and which states a segment names, as far as that is known before it runs.
#pragma once

#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// 0: the segment has no session.
uint64_t SessionClientOf(const pb::SegmentRequest& request);

// The same for all copies of a segment with a slot, and never 0.
uint64_t DigestOfSlot(const pb::SegmentRequest& request);

// 0: the stateid is not that of an open.
uint64_t OpenNamedBy(const pb::Stateid& stateid);

// The opens among its arguments and registers that a front-end has made.
absl::InlinedVector<uint64_t, 2> LeasedOpensNamedBy(const pb::SegmentRequest& request);

bool TakesLock(const pb::SegmentRequest& request);

// Whether the front-end that opens files for the segment's client has to know of the segment.
bool DependsOnClaim(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
