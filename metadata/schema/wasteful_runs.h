// Ranges of a file that hold on to more space than their bytes need:
// - what is left of a blob that was partly overwritten or cut off, since a blob is freed only
// whole;
// - long stretches of inline data, which lie on the metadata disks in three copies.
//
// Rewriting such a range leaves its neighbours alone, so the work is in proportion to what clients
// have overwritten or appended.
#pragma once

#include <cstdint>
#include <optional>

#include "metadata/schema/merges.h"

namespace openefs::metadata {

// A blob with less of its bytes in use is rewritten. So blobs take at most 1.25 times their live
// bytes, and at most four bytes are copied for each byte that is freed.
inline constexpr uint64_t kLeastLivePercent = 80;

// Downloading a byte costs as much as storing it in a bucket for some months.
inline constexpr uint64_t kLeastLivePercentOfObject = 25;

inline bool IsWasteful(uint64_t live_bytes, BlobId id, uint32_t blob_length) {
  const uint64_t percent = id.in_bucket() ? kLeastLivePercentOfObject : kLeastLivePercent;
  return 100 * live_bytes < percent * blob_length;
}

// The first such range among the pieces of `plan`, which begins at `offset` of the file. Reads up
// to kMaxExtentsPerEntry rows on either side of the plan.
std::optional<ScatteredRun> FirstWastefulRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& file,
                                             const pb::ReadPlanResult& plan, uint64_t offset);

}  // namespace openefs::metadata
