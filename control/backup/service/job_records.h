// The records of backup and restore jobs, and their queues.
#pragma once

#include <cstdint>
#include <string>

#include "control/core/records/draft.h"
#include "proto/backup.pb.h"

namespace openefs::control {

inline constexpr int kMaxQueuedBackupJobs = 32;  // of one kind, for one file system

// Shaped like a UUID. Later times give lower ids, so that listings begin with the newest.
std::string MakeBackupJobId(uint64_t time_ms, const std::string& seed);

std::string BackupJobKey(const pb::BackupJob& job);
std::string BackupQueueKey(const pb::BackupJob& job);

// Creates the job's record. False: the queue is full.
bool EnqueueBackupJob(Draft& draft, const pb::BackupJob& job);

// Stores the next version of a job that was found in this draft.
void StoreBackupJob(Draft& draft, pb::BackupJob job);

bool HasBackupJobEnded(const pb::BackupJob& job);
// COMPLETED or PARTIAL.
bool HasBackupJobFinished(const pb::BackupJob& job);
void SetBackupJobFinished(const pb::LostFiles& lost, pb::BackupJob& job);
// A sentence that names the first of them.
std::string LostFilesMessage(const pb::LostFiles& lost);

// The id of a backup's own recovery point, and of the one that its checkpoint belongs to.
const std::string& PointOfBackupJob(const pb::BackupJob& job);
const std::string& PointBeingWritten(const pb::BackupJob& job);

// An estimate, which is 1 only once the job has finished.
double BackupJobFractionDone(const pb::BackupJob& job);

}  // namespace openefs::control
