#include "control/backup/service/suspension.h"

#include <string>
#include <utility>

#include "control/backup/service/job_records.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control {

std::string SuspendedBackupKey(const pb::BackupJob& job) {
  return backup_keys::Key(backup_keys::kSuspended, job.account(), job.file_system());
}

bool ShouldSuspendBackup(const pb::BackupJob& job) {
  return (job.state() == pb::BackupJob::EXPIRED || job.state() == pb::BackupJob::FAILED) &&
         job.backup().resumable();
}

void SuspendBackup(Draft& draft, const pb::BackupJob& job) {
  draft.Put(SuspendedBackupKey(job), AsRequested(draft, job));
}

void DropSuspendedBackup(Draft& draft, const pb::BackupJob& job) {
  const auto suspended = draft.Find<pb::BackupJob>(SuspendedBackupKey(job));
  if (!suspended) return;
  draft.Remove(SuspendedBackupKey(job));
  DiscardBackupOutput(draft, *suspended);
}

void ResumeBackup(const pb::BackupJob& suspended, pb::BackupJob& job) {
  pb::BackupJob::Backup backup = suspended.backup();
  *backup.mutable_options() = job.backup().options();
  *backup.mutable_creator() = job.backup().creator();
  backup.set_resumed_point(PointBeingWritten(suspended));
  backup.clear_point();
  *job.mutable_backup() = std::move(backup);
  job.set_store(suspended.store());
}

pb::BackupJob AsRequested(Draft& draft, pb::BackupJob job) {
  if (job.backup().resumed_point().empty()) return job;
  if (const auto suspended = draft.Find<pb::BackupJob>(SuspendedBackupKey(job))) {
    *job.mutable_backup()->mutable_options() = suspended->backup().options();
    *job.mutable_backup()->mutable_creator() = suspended->backup().creator();
    job.set_role(suspended->role());
  }
  return job;
}

void CatchUpAfterResuming(Draft& draft, pb::BackupJob& job) {
  draft.Remove(SuspendedBackupKey(job));
  pb::BackupJob::Backup& backup = *job.mutable_backup();
  backup.set_base_point(backup.resumed_point());
  backup.set_base_snapshot_id(backup.snapshot_id());
  backup.clear_resumed_point();
  backup.clear_snapshot_id();
  backup.clear_checkpoint();
  backup.clear_resumable();
}

}  // namespace openefs::control
