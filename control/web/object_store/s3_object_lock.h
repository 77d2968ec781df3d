// Retention periods of S3 Object Lock.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "control/web/object_store/s3_client.h"

namespace openefs::control {

struct ObjectRetention {
  std::string mode;  // COMPLIANCE or GOVERNANCE
  absl::Time until;
};

// What an object written at `now` would get. FAILED_PRECONDITION: the bucket has no default.
absl::StatusOr<ObjectRetention> ReadDefaultRetention(S3Client& client, absl::Time now);

// For the object's current version. A longer retention stays. NOT_FOUND: the object is deleted.
absl::Status ExtendRetention(S3Client& client, const std::string& name,
                             const ObjectRetention& retention);

}  // namespace openefs::control
