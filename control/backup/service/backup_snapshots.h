// The snapshots that backups hold. A running job holds its own and its base. A completed job keeps
// a weak hold on its own, which marks it as the base of the next backup.
#pragma once

#include <cstdint>
#include <string>

#include "control/backup/service/active_job.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

// `id` is that of a job or of a recovery point.
std::string BackupSnapshotHolder(const std::string& id);

// Returns the job's snapshot, and takes it if there is none or a recovery has lost it.
absl::StatusOr<pb::EfsSnapshot> TakeBackupSnapshot(ActiveBackupJob& job);

struct BackupBase {
  pb::EfsSnapshot snapshot;  // empty: the backup is full
  pb::RecoveryPoint point;
};
absl::StatusOr<BackupBase> HoldBackupBase(ActiveBackupJob& job, const std::string& store);
// The base that the job holds. Empty: it has none, or no longer.
absl::StatusOr<pb::EfsSnapshot> FindBackupBase(ActiveBackupJob& job);

// False: the suspended backup's snapshot is gone.
absl::StatusOr<bool> HoldSuspendedSnapshots(ActiveBackupJob& job, const pb::BackupJob& suspended);

// Marks the job's snapshot as that of the point that it has written.
absl::Status KeepSnapshotAsBase(ActiveBackupJob& job);

// For a job that has ended.
absl::Status ReleaseBackupSnapshots(ActiveBackupJob& job);

}  // namespace openefs::control
