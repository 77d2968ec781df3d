// The arguments that name a backup store and unlock it.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/engine/store_admin.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace openefs::cli {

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

// Adds the store as a positional argument, its recovery key and the S3 options.
void AddBackupStoreOptions(CLI::App& command, BackupStoreOptions* options);
CLI::Option* AddRecoveryKeyOption(CLI::App& command, BackupStoreOptions* options);
std::vector<CLI::Option*> AddS3Options(CLI::App& command, BackupStoreOptions* options);
CLI::Option* AddAsOfOption(CLI::App& command, BackupStoreOptions* options);

absl::StatusOr<control::StoreAccess> StoreAccessOf(const BackupStoreOptions& options);

// For a store that the cluster will remember. Refuses credentials that expire.
absl::StatusOr<control::StoreAccess> PermanentStoreAccess(const BackupStoreOptions& options);

// FAILED_PRECONDITION: whoever deletes the prefix of one would delete objects of the other.
absl::Status CheckApart(const pb::StoreLocation& cold_data, const pb::StoreLocation& backups);

// For this process only.
absl::StatusOr<control::UnlockedStore> UnlockStore(const BackupStoreOptions& options);

// `selector` is the id or ARN of a point, the id or name of a file system, or empty for all. A
// damaged manifest is reported at once, and fails the call only after all others were visited.
absl::Status ForEachManifest(const control::Repository& repository, const std::string& selector,
                             absl::FunctionRef<absl::Status(const pb::BackupManifest&)> visit);

// Fails if a manifest is damaged, because that one may be the newest.
absl::StatusOr<pb::BackupManifest> FindNewestManifest(const control::Repository& repository,
                                                      const std::string& selector);

}  // namespace openefs::cli
