// What operators do with backup stores. Calls block. `root_key` may be null.
#pragma once

#include <functional>
#include <string>

#include "control/backup/engine/stores.h"

namespace openefs::control {

struct UnlockedStore {
  StoreAccess access;
  pb::RepositoryConfig config;
  std::string repository_key;
  Repository repository;
};

// Opens an existing store without a cluster. NOT_FOUND: the location holds none.
absl::StatusOr<UnlockedStore> UnlockStore(const StoreAccess& access,
                                          const std::string& recovery_key_file);

// Gets the record of a store before it is registered, and can refuse it.
using CheckStore = std::function<absl::Status(const pb::BackupStore&)>;

// Makes the location the destination of new backups, and returns the store's id. A new store is
// initialized, and the key file is created for it if missing. For a store that the cluster knows,
// this updates its location and credentials. FAILED_PRECONDITION: it is another cluster's.
absl::StatusOr<std::string> SetBackupStore(metadata::RecordStore& records,
                                           const SealingKey* root_key,
                                           const std::string& cluster_id, const StoreAccess& access,
                                           const std::string& recovery_key_file,
                                           const CheckStore& check = nullptr);

// Registers the store read-only.
absl::Status AttachBackupStore(metadata::RecordStore& records, const SealingKey* root_key,
                               const UnlockedStore& store);

// Removes the store's record, and none of its objects. Idempotent.
absl::Status DetachBackupStore(metadata::RecordStore& records, const std::string& id);

}  // namespace openefs::control
