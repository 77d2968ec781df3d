// Reaches and unlocks the backup store that an operator has named.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/engine/store_admin.h"
#include "host/connection/remarks.h"

namespace openefs {

struct BackupStoreOptions {
  std::string url;
  std::string recovery_key_file;
  std::string endpoint;
  std::string region;
  std::string addressing;
  std::string as_of;
  std::string ca_file;
  std::string profile;
  bool machine_role = false;
  std::string credentials_file;  // empty: as the AWS CLI
};

absl::StatusOr<control::StoreAccess> StoreAccessOf(const BackupStoreOptions& options);

// For a store that the cluster will remember. Refuses credentials that expire.
absl::StatusOr<control::StoreAccess> PermanentStoreAccess(const BackupStoreOptions& options);

// Jobs wait for minutes before an S3 server that hangs. A command asks it first, and gives up soon.
absl::Status CheckServerAnswers(const control::StoreAccess& access);

// FAILED_PRECONDITION: whoever deletes the prefix of one would delete objects of the other.
absl::Status CheckApart(const pb::StoreLocation& cold_data, const pb::StoreLocation& backups);

// For this process only.
absl::StatusOr<control::UnlockedStore> UnlockStore(const BackupStoreOptions& options);

// `selector` is the id or ARN of a point, the id or name of a file system, or empty for all. A
// damaged manifest is reported at once, and fails the call only after all others were visited.
absl::Status ForEachManifest(const control::Repository& repository, const std::string& selector,
                             Remarks& remarks,
                             absl::FunctionRef<absl::Status(const pb::BackupManifest&)> visit);

// Fails if a manifest is damaged, because that one may be the newest.
absl::StatusOr<pb::BackupManifest> FindNewestManifest(const control::Repository& repository,
                                                      const std::string& selector,
                                                      Remarks& remarks);

}  // namespace openefs
