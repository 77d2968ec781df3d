// The backup stores that operators have configured. Calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/stop_signal.h"
#include "control/backup/repository/repository.h"
#include "control/web/object_store/s3_client.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/backup_store_record.h"

namespace openefs::control {

using metadata::kBackupStores;
// The record with the id of the store that takes new backups, as text. Absent: none is configured.
inline constexpr char kCurrentBackupStore[] = "current-backup-store";

struct StoreAccess {
  pb::StoreLocation location;
  std::optional<Credentials> credentials = {};  // for S3; none: the machine's role
  std::optional<absl::Time> as_of = {};         // for S3: reads the object versions of that time
};

S3Options S3OptionsOf(const StoreAccess& access);

absl::StatusOr<std::unique_ptr<ObjectStore>> ConnectToStore(const StoreAccess& access,
                                                            std::shared_ptr<StopSignal> signal);

absl::StatusOr<std::vector<pb::BackupStore>> ListBackupStores(metadata::RecordStore& records);

// NOT_FOUND: there is no such store.
absl::StatusOr<pb::BackupStore> FindBackupStore(metadata::RecordStore& records,
                                                const std::string& id);

// Checks that the location still holds this store. Writes to a read-only store fail with
// PERMISSION_DENIED. `root_key` may be null. The cluster's own store goes by its marks, so the
// records' client outlives it.
absl::StatusOr<Repository> OpenBackupStore(metadata::RecordStore& records, const std::string& id,
                                           const SealingKey* root_key,
                                           std::shared_ptr<StopSignal> signal);
// Without marks: an older copy passes.
absl::StatusOr<Repository> OpenBackupStore(const pb::BackupStore& record,
                                           const SealingKey* root_key,
                                           std::shared_ptr<StopSignal> signal);

}  // namespace openefs::control
