// The part of `openefs fsck --data` that checks the bucket.
#pragma once

#include <set>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {

// Prints what it finds, and returns the blobs that are missing or changed. Prints nothing for a
// cluster that has no bucket and needs none. `downloads`: every byte is read and verified.
absl::StatusOr<std::set<BlobId>> CheckBucketData(const ClusterLocation& location, bool downloads);

}  // namespace openefs::cli
