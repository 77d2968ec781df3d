// Decides which recovery points expire. A point outlives its date if
// - backups fail, and no newer point is as good;
// - the store knows a later date, because this cluster has gone back in time; or
// - another writer has used the store (backup_engine/writer_fence.h).
#pragma once

#include <cstdint>
#include <string>

#include "control/backup/repository/repository.h"
#include "control/backup/service/series.h"

namespace openefs::control {

// Also copies changed lifecycles to the store. Blocks.
absl::Status ApplyRetention(metadata::RecordStore& records, const Repository& repository,
                            const BackupSeries& series, uint64_t now_ms);

// Manifests never change, so a lifecycle that was updated is in this object: "UPDATED_MS DAYS".
std::string LifecycleObjectName(const PointName& point);

}  // namespace openefs::control
