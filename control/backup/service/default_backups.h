// A file system that is backed up by default gets its backup policy once the cluster has a store.
#pragma once

#include <cstdint>

#include "control/core/records/draft.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// The end of the path of the store that `openefs dev` makes for itself. It lies beside the data, so
// backups there would take space and survive nothing, and it turns none on.
inline constexpr char kDevBackupStoreSuffix[] = "backup-store-of-dev";

bool HasStoreForDefaults(Draft& draft);

// Sets the policy to ENABLED. The caller stores `file_system`.
void TurnOnBackups(Draft& draft, uint64_t now_ms, pb::EfsFileSystem& file_system);

// The same, or else the job enable_backups does it when there is a store.
void BackUpByDefault(Draft& draft, uint64_t now_ms, pb::EfsFileSystem& file_system);

}  // namespace openefs::control
