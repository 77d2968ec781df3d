// How requests of NFSv4.0, which has no sessions, are known again when they come a second time. The
// client's address stands for the session, and the RPC transaction id (xid) with a checksum of the
// request for the sequence id. The xid chooses the slot. Slots are in no order: each keeps the
// results of the last requests that changed something (metadata/ops/driver/slot_row.h).
#pragma once

#include <cstddef>
#include <cstdint>

#include "proto/metadata.pb.h"

namespace openefs::metadata {

inline constexpr size_t kReplayAddressBytes = 16;  // any that tell addresses and exports apart

// Whether a segment is of NFSv4.0.
inline bool IsReplayKey(const pb::SlotRef& slot) { return slot.checksum() != 0; }

// Linux sends its counter in the byte order of its processor, so that the last byte of its xids
// hardly ever changes. The remainder by 255 does not depend on the order of the bytes: any 255
// requests in a row get different slots. Before kRulesWholeXids the slot is SlotRef.slot, which is
// the last byte.
inline uint32_t ReplaySlotOf(uint32_t xid) { return xid % 255; }

// A client begins a new connection with the requests that the old one left unanswered. So many
// count as resent: one for each slot, and twice what a front-end takes from a connection at once.
inline constexpr uint32_t kResentRequests = 255;

// Whether all that the segment changes is one operation of an owner, whose own record can repeat
// it.
bool IsCounted(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
