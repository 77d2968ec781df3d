#include "control/backup/service/job_records.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/crypto/sha256.h"
#include "common/text.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control {

std::string MakeBackupJobId(uint64_t time_ms, const std::string& seed) {
  constexpr uint64_t kTimeMask = (uint64_t{1} << 48) - 1;
  const std::string time = absl::StrFormat("%012x", ~time_ms & kTimeMask);
  const std::string hash = Sha256Hex(seed);
  return absl::StrCat(time.substr(0, 8), "-", time.substr(8), "-", hash.substr(0, 4), "-",
                      hash.substr(4, 4), "-", hash.substr(8, 12));
}

std::string BackupJobKey(const pb::BackupJob& job) {
  return backup_keys::Key(job.has_backup() ? backup_keys::kBackupJobs : backup_keys::kRestoreJobs,
                          job.account(), job.id());
}

std::string BackupQueueKey(const pb::BackupJob& job) {
  return backup_keys::Key(
      job.has_backup() ? backup_keys::kBackupQueues : backup_keys::kRestoreQueues, job.account(),
      job.file_system());
}

bool EnqueueBackupJob(Draft& draft, const pb::BackupJob& job) {
  auto queue = draft.Find<pb::BackupQueue>(BackupQueueKey(job)).value_or(pb::BackupQueue());
  if (queue.jobs_size() >= kMaxQueuedBackupJobs) return false;
  if (queue.jobs().empty()) queue.set_progress_ms(job.created_ms());
  queue.add_jobs(BackupJobKey(job));
  draft.Put(BackupQueueKey(job), queue);
  draft.Create(BackupJobKey(job), job);
  return true;
}

void StoreBackupJob(Draft& draft, pb::BackupJob job) {
  job.set_version(job.version() + 1);
  draft.Put(BackupJobKey(job), job);
}

bool HasBackupJobEnded(const pb::BackupJob& job) {
  return job.state() != pb::BackupJob::PENDING && job.state() != pb::BackupJob::RUNNING;
}

bool HasBackupJobFinished(const pb::BackupJob& job) {
  return job.state() == pb::BackupJob::COMPLETED || job.state() == pb::BackupJob::PARTIAL;
}

void SetBackupJobFinished(const pb::LostFiles& lost, pb::BackupJob& job) {
  job.set_state(lost.count() == 0 ? pb::BackupJob::COMPLETED : pb::BackupJob::PARTIAL);
  if (lost.count() > 0) job.set_message(LostFilesMessage(lost));
}

std::string LostFilesMessage(const pb::LostFiles& lost) {
  constexpr size_t kMaxShownPathBytes = 300;
  const bool is_one = lost.count() == 1;
  const std::string text =
      absl::StrCat("Data of ", lost.count(), is_one ? " file" : " files", " could not be read");
  if (lost.paths().empty()) return text + ".";
  return absl::StrCat(text, is_one ? ": " : ", such as ",
                      ToValidUtf8(EscapeUnprintable(lost.paths(0).substr(0, kMaxShownPathBytes))),
                      ".");
}

const std::string& PointOfBackupJob(const pb::BackupJob& job) {
  return job.backup().point().empty() ? job.id() : job.backup().point();
}

const std::string& PointBeingWritten(const pb::BackupJob& job) {
  return job.backup().resumed_point().empty() ? PointOfBackupJob(job)
                                              : job.backup().resumed_point();
}

double BackupJobFractionDone(const pb::BackupJob& job) {
  // A small file has about four rows and is metered at 6 KiB.
  constexpr uint64_t kBytesPerRow = 1'536;
  constexpr double kAlmostDone = 0.99;
  if (HasBackupJobFinished(job)) return 1;
  const pb::BackupJob::Backup& backup = job.backup();
  const pb::BackupProgress& progress =
      job.has_backup() ? backup.checkpoint().progress() : job.restore().checkpoint().progress();
  const uint64_t done = progress.bytes() + progress.rows() * kBytesPerRow;
  uint64_t total = progress.total_bytes() + progress.total_rows() * kBytesPerRow;
  if (job.has_backup())
    total = backup.checkpoint().incremental() ? backup.expected_bytes() : backup.metered_bytes();
  if (total == 0) return 0;
  return std::min(kAlmostDone, static_cast<double>(done) / static_cast<double>(total));
}

}  // namespace openefs::control
