// The default backup store of `openefs dev`: DIR.backups/CLUSTER, with the key DIR.recovery-key.
// Each cluster has a subdirectory, so the backups survive when DIR is deleted and created anew.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/crypto/sealing_key.h"
#include "metadata/client/record_store.h"

namespace openefs {

// Leaves a store that the user has set. The default store follows a moved or copied DIR.
absl::Status SetDevBackupStore(metadata::RecordStore& records, const SealingKey& root_key,
                               const std::string& cluster_id, const std::string& data_dir);

}  // namespace openefs
