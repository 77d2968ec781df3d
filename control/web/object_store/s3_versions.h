// The past contents of an S3 bucket with versioning.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "control/web/object_store/object_store.h"
#include "control/web/object_store/s3_client.h"

namespace openefs::control {

struct PastObject {
  std::string version;
  uint64_t bytes = 0;
  bool unchanged = false;  // the current version has the same contents
};
using PastObjects = std::map<std::string, PastObject>;

// The objects below the client's prefix that existed at `time`, by the server's clock.
absl::StatusOr<PastObjects> ListObjectsAsOf(S3Client& client, absl::Time time);

// Makes a copy of that version the current one, within the server. Removes no version.
absl::Status RestoreObjectVersion(S3Client& client, const std::string& name,
                                  const std::string& version);

// A read-only view of the bucket at `time`. Lists all versions once, before it returns.
absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3StoreAsOf(S3Options options, absl::Time time,
                                                             std::shared_ptr<StopSignal> signal);

}  // namespace openefs::control
