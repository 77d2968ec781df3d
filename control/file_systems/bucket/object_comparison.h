// Compares the bucket's listing with what the metadata refers to, in stretches of some thousand
// objects. Both list in the order of ids, so memory does not grow with the bucket.
//
// The metadata is listed first, and an object is uploaded before its commit. A listing is not
// believed: an object that it lacks counts as damaged only if a read fails too. An object in a
// storage class that is not known to be online is read too.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "control/core/scheduler/job.h"
#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

struct ObjectStretch {
  struct Live {
    BlobId id;
    uint32_t length = 0;  // of the blob
  };
  std::vector<Live> live;              // that files or snapshots use
  std::vector<BlobId> damaged;         // of those: missing or cut
  std::vector<BlobId> archived;        // of those: unreadable until they are restored
  std::vector<Bucket::Object> unused;  // the other objects, also uploads that await their commit
};

// One thread.
class ObjectComparison {
 public:
  // Unset: everything was compared. After an error, the next call tries the same stretch.
  absl::StatusOr<std::optional<ObjectStretch>> Next(JobContext& context, const Bucket& bucket);

 private:
  size_t group_ = 0;  // in kBucketGroups
  BlobId after_;
};

// The objects that files and snapshots use, by the metadata alone.
absl::StatusOr<pb::ObjectCount> CountLiveObjects(JobContext& context);

void CountObject(uint64_t bytes, pb::ObjectCount* count);

// Adds those of `objects` that cannot be read to the stretch's `damaged` and `archived`. `whole`:
// by all their bytes, and not only their last.
absl::Status FindUnreadableObjects(const Bucket& bucket,
                                   const std::vector<ObjectStretch::Live>& objects, bool whole,
                                   ObjectStretch* stretch);

}  // namespace openefs::control
