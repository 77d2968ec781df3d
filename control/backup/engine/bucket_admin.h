// Protection of a backup store in an S3 bucket with versioning and Object Lock. Calls block, can be
// repeated after a failure, and touch only the configuration and the recovery points.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "control/web/object_store/s3_client.h"

namespace openefs::control {

using ObjectProgress = absl::FunctionRef<void(uint64_t done, uint64_t total)>;

// Brings back the objects of `time` that were deleted or overwritten since, and returns their
// number. Later objects stay, so later recovery points do too: a pack's older version has all
// chunks of its newer ones.
absl::StatusOr<uint64_t> UndeleteStore(const S3Options& bucket, absl::Time time,
                                       ObjectProgress progress);

struct RenewedLocks {
  uint64_t objects = 0;
  absl::Time until;
};

// Starts the bucket's default retention anew, because new recovery points share old packs.
absl::StatusOr<RenewedLocks> RenewStoreLocks(const S3Options& bucket, absl::Time now,
                                             ObjectProgress progress);

}  // namespace openefs::control
