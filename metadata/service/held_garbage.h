// While its mirror is behind, a leader names no garbage: a recovery from that mirror would find
// files without their blobs.
#pragma once

#include <memory>

#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether blobs would be deleted on the answer. Not if the data disks need the space, since the
// mirror may be waiting for it too.
bool AsksForGarbage(const pb::SegmentRequest& request);

// For a request that does.
std::unique_ptr<pb::SegmentResponse> AnswerWithoutGarbage(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
