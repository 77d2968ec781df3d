// A backup that misses its window or loses access to its store is suspended: a copy of its job
// stays, with its snapshots and its output. The file system's next job finishes that recovery point
// first, and then makes its own from a new snapshot, incrementally.
#pragma once

#include <cstdint>

#include "control/backup/service/recovery_points.h"

namespace openefs::control {

// A base or a suspended backup keeps deleted data in the cluster. Monthly backups still find
// theirs.
inline constexpr uint64_t kKeepBackupSnapshotMs = 40 * kBackupDayMs;

std::string SuspendedBackupKey(const pb::BackupJob& job);

// These take a job that has ended.
bool ShouldSuspendBackup(const pb::BackupJob& job);
void SuspendBackup(Draft& draft, const pb::BackupJob& job);
// Forgets the suspended backup of the job's file system, if any, and has its output pruned.
void DropSuspendedBackup(Draft& draft, const pb::BackupJob& job);

void ResumeBackup(const pb::BackupJob& suspended, pb::BackupJob& job);
// The job, with the vault, lifecycle and tags that were requested for the point that it is writing.
pb::BackupJob AsRequested(Draft& draft, pb::BackupJob job);
// Makes the resumed point, which is now finished, the base of the job's own.
void CatchUpAfterResuming(Draft& draft, pb::BackupJob& job);

}  // namespace openefs::control
