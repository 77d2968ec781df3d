// Steps (unlogged_rows.h) that a leader under its lease answers before a majority holds them. If
// the leader dies in between, such a step is lost:
//
//   an OPEN that failed   was a read under the lease, and has only its slot's record to lose
//   a CLOSE               leaves its open behind, until the front-end repeats it by its receipt
//                         (metadata/client/close_repeater.h)
#pragma once

#include <optional>

#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether the step that came to `response` is one of those.
bool MayAnswerEarly(const pb::SegmentRequest& request, const pb::SegmentResponse& response);

// Of such a step: the stateid that it closes. Nothing: it is an OPEN.
std::optional<pb::Stateid> ClosedBy(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
