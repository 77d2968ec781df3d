// Makes the recovery points of an attached store known to the API.
#pragma once

#include <string>

#include "metadata/client/record_store.h"
#include "proto/repository.pb.h"

namespace openefs::control {

// Creates the point, and its vault if need be, in the account that owned the file system. It never
// expires. Idempotent. DATA_LOSS: the manifest is malformed. `attached` is false for the
// cluster's own store, whose points can be deleted.
absl::Status ImportRecoveryPoint(metadata::RecordStore& records, const std::string& store_id,
                                 const pb::BackupManifest& manifest, bool attached = true);

// Removes the records of a store's points and leaves the store as it is.
absl::Status ForgetRecoveryPoints(metadata::RecordStore& records, const std::string& store_id);

}  // namespace openefs::control
