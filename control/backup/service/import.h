// Makes the recovery points that are in a store known to the API.
#pragma once

#include <string>

#include "control/backup/repository/repository.h"
#include "metadata/client/record_store.h"
#include "proto/repository.pb.h"

namespace openefs::control {

// Creates the point, and its vault if need be, in the account that owned the file system. It never
// expires. Idempotent. DATA_LOSS: the manifest is malformed. `attached` is false for the
// cluster's own store, whose points can be deleted.
absl::Status ImportRecoveryPoint(metadata::RecordStore& records, const std::string& store_id,
                                 const pb::BackupManifest& manifest, bool attached = true);

// For one of the cluster's own stores: imports the points that the records lack, and records for
// cluster status whether another writer has used it.
absl::Status SurveyBackupStore(metadata::RecordStore& records, const Repository& repository,
                               const std::string& store_id);

// Lets this cluster delete from the store again after another writer has used it. Deletions that
// were waiting are cancelled.
absl::Status TakeOverBackupStore(metadata::RecordStore& records, const Repository& repository,
                                 const std::string& store_id);

// Removes the records of a store's points and leaves the store as it is.
absl::Status ForgetRecoveryPoints(metadata::RecordStore& records, const std::string& store_id);

}  // namespace openefs::control
