// Relocation copies the ranges of a blob that are in use, once, and points every extent and version
// at the copy. It is how shared data is compacted, changes its class and gets a new key.
//
// Only tracked rows can be found from their blob (blobs.h). A job that wants to rewrite a shared
// extent tracks it instead, and the blob is queued once all its rows are tracked. Until then some
// file is content with the blob as it is.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata/schema/extents.h"

namespace openefs::metadata {

// A list ends once it has so many rows to track. Its last file may add as many and one window.
inline constexpr int kRowsToTrack = 256;

// Tracks an extent or a version of one, if it exists and has a blob. If all rows of the blob are
// tracked then, it is due at once.
void TrackExtent(Transaction& txn, const std::string& row);

// The keys of the first tracked rows of a blob.
std::vector<std::string> TrackedRows(const Transaction& txn, BlobId id, size_t limit);

// The ranges in use and the warmest class that a live file wants. All rows of the blob must be
// tracked. Reads a bounded number of rows, which do not count against the operation's limit.
pb::MergesResult::Merge PlanRelocation(const Transaction& txn, FileSystemId fs, BlobId id,
                                       uint64_t now_ms);

}  // namespace openefs::metadata
