// The snapshots that backups hold. A running job holds its own and its base. A completed job keeps
// a weak hold on its own, which marks it as the base of the next backup.
#pragma once

#include <cstdint>
#include <string>

#include "control/backup/active_job.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

// `id` is that of a job and of its recovery point.
std::string BackupSnapshotHolder(const std::string& id);

absl::StatusOr<pb::EfsSnapshot> TakeBackupSnapshot(ActiveBackupJob& job);

struct BackupBase {
  uint64_t snapshot = 0;  // 0: the backup is full
  pb::RecoveryPoint point;
};
absl::StatusOr<BackupBase> HoldBackupBase(ActiveBackupJob& job, const std::string& store);

// For a job that has ended.
absl::Status ReleaseBackupSnapshots(ActiveBackupJob& job);

}  // namespace openefs::control
