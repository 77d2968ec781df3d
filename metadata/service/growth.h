// What is refused while the disks of the metadata nodes are full: whatever adds files, names or
// data. All that removes, closes or frees goes on, and so does what only reads.
// With snapshots every change of a file adds rows, until they are deleted. Removals may then use
// half of the reserve.
#pragma once

#include "metadata/kv/kv.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether the request may add something that stays.
bool MayGrow(const pb::SegmentRequest& request);

// Whether it adds a file, a name or data for a client.
bool IsGrowthOfClient(const pb::SegmentRequest& request);

// Whether it is a background job's, and may add much. Such a request is refused earlier, when the
// leader's disk is low on space.
bool IsGrowthOfJob(const pb::SegmentRequest& request);

// Asks front-ends to send the small writes of heavily written files to the data nodes.
void ReportLowSpace(pb::SegmentResponse* response);

// Puts FS_NOSPC in the place of the first operation that would add something, and drops what is
// behind it. The refusal goes through the log like any result: a copy of the request that comes
// late must not do what its client was told had failed. An operation that has run before stays, so
// that a retry hears of its success; and so does an OPEN that may create, if the file is there.
void RefuseGrowth(std::unique_ptr<KvSnapshot> state, uint32_t rules, pb::SegmentRequest* request,
                  bool has_half_reserve = false);

}  // namespace openefs::metadata
