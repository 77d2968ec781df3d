// Where a segment travels on the stream to a metadata node (common/calls/lane_room.h).
#pragma once

#include <cstdint>

#include "common/calls/channel.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether a lease or an address is lost, or held requests go on waiting, if the segment is late.
bool IsHeartbeat(const pb::SegmentRequest& request);

// A mutation is a request even though the leader may hold it. Its flow keeps it from filling the
// lane.
calls::Lane LaneOf(const pb::SegmentRequest& request);

// Its whole file system, or else its group. Never 0.
uint64_t FlowOf(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
