// What a segment must be before anything is done with it. Peers are other roles of the cluster, but
// a broken or hostile one must not get further than this.
#pragma once

#include "absl/status/status.h"
#include "common/requester.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// 64 operations with 16 KiB of inline data each, and names and attributes beside.
inline constexpr size_t kMaxSegmentBytes = size_t{2} << 20;

// INVALID_ARGUMENT in one line, or OK. `bytes` is the request's size.
absl::Status CheckRequest(const pb::SegmentRequest& request, size_t bytes);

// Whether one of its operations came with a later feature version than `rules`.
bool NeedsNewerRules(const pb::SegmentRequest& request, uint32_t rules);

// RENEW_LEASES and DATA_NODE_HEARTBEAT are answered from the leader's memory and travel alone.
bool IsLeaderMemoryCall(const pb::SegmentRequest& request);

// FRONT_END_HEARTBEAT and LIST_FRONT_ENDS are answered from the leader's memory, too, but only by
// one that has proved that it leads: as reads are. They travel alone.
bool IsAboutFrontEnds(const pb::SegmentRequest& request);
// Whether a front-end changes or renews its leases on inodes.
bool IsAboutLeases(const pb::SegmentRequest& request);

// Whether any of its operations looks at who has lapsed, because what those hold gives way to
// others.
bool MindsLapsed(const pb::SegmentRequest& request);

// Whether it changes nothing and takes no longer than handing it to another thread would.
bool IsSmallRead(const pb::SegmentRequest& request);
// Whether it is worth beginning there: it takes long only if it meets many rows.
bool MayBeShortRead(const pb::SegmentRequest& request);

// Whether the segment may turn out to change nothing but opens and slots: the leader then tries it
// without the log (unlogged_rows.h).
bool MayStayUnlogged(const pb::SegmentRequest& request);

// Background work, and what is about clients and sessions, has file system 0.
Requester RequesterOf(const pb::SegmentRequest& request);

// Asks for one job lease, and perhaps also whether a second one is held.
bool IsJobLeasePoll(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
