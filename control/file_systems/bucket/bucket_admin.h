// Setting up and checking the bucket, for commands. Calls block, and errors are for people.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "control/core/scheduler/job.h"
#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

struct BucketSettings {
  pb::BucketRecord bucket;  // without an id and secrets
  pb::S3Key writer;
  pb::S3Key reader;
  bool accepts_lost_objects = false;
};

// Tries every kind of request with each key, and then puts the bucket to use. It also changes the
// keys of the present bucket, and ends its draining. Returns what could not be checked.
// `context.cluster` is the newest state.
absl::StatusOr<std::vector<std::string>> SetBucket(JobContext& context, const SealingKey* root_key,
                                                   const BucketSettings& settings,
                                                   const BucketOptions& options = {});

struct ObjectCheck {
  pb::ObjectCount live;
  pb::ObjectCount unused;
  std::set<BlobId> damaged;   // the first million
  std::set<BlobId> archived;  // likewise
};

// Finds missing, cut and archived objects by a listing, and reads those again that readers found
// changed. `downloads`: reads all. Status then has the result.
absl::StatusOr<ObjectCheck> CheckObjects(JobContext& context, const Bucket& bucket, bool downloads);

}  // namespace openefs::control
