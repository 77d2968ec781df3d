// Puts the cold storage classes into an S3 bucket.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remarks.h"
#include "host/stores/store_options.h"

namespace openefs {

struct BucketSetOptions {
  ClusterLocation location;
  BackupStoreOptions store;  // without a recovery key
  std::string read_profile;
  std::string ia_class;
  std::string archive_class;
  bool accept_lost_objects = false;
};
absl::StatusOr<control::BucketSettings> SettingsOfBucket(const BucketSetOptions& options);
absl::Status RunBucketSet(const BucketSetOptions& options, Remarks& remarks);

}  // namespace openefs
