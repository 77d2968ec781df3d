// Removes recovery points whose retention has ended, by the cluster's time, and old jobs.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "common/return_if_error.h"
#include "control/backup/job_records.h"
#include "control/backup/jobs.h"
#include "control/backup/record_keys.h"
#include "control/backup/recovery_points.h"
#include "control/records/typed_records.h"
#include "metadata/client/each_record.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr uint32_t kExpiriesPerRound = 1'000;
constexpr uint64_t kJobHistoryMs = 30 * kBackupDayMs;  // as in AWS
constexpr uint32_t kJobHistoryPerAccount = 20'000;     // two daily runs of the largest account
constexpr uint64_t kTrimJobHistoryMs = 60 * kBackupMinuteMs;

absl::Status ExpireRecoveryPoints(metadata::RecordStore& records, uint64_t now_ms) {
  const auto page = records.List(backup_keys::kExpiries, "", kExpiriesPerRound);
  if (!page.ok()) return page.status();
  for (const metadata::Record& entry : page->records) {
    if (entry.key > backup_keys::Expiry(now_ms, "")) break;
    const auto expire = [&](Draft& draft) {
      const auto point = draft.Find<pb::RecoveryPoint>(entry.value);
      if (!point || point->restores() > 0 || draft.FindText(entry.key).empty()) return false;
      DiscardRecoveryPoint(draft, *point);
      return true;
    };
    OPENEFS_RETURN_IF_ERROR(Decide(records, expire));
  }
  return absl::OkStatus();
}

// A failure is reported until a backup succeeds, or until its job or file system is gone.
absl::Status ForgetObsoleteBackupFailures(metadata::RecordStore& records) {
  return metadata::ForEachRecord(
      records, backup_keys::kFailures, [&](const metadata::Record& failure) {
        return Decide(records, [&](Draft& draft) {
          const auto job = draft.Find<pb::BackupJob>(failure.value);
          if (job && draft.Find<pb::EfsFileSystem>(
                         efs_keys::FileSystem(job->account(), job->file_system())))
            return false;
          draft.Remove(failure.key);
          return draft.FindText(failure.key) == failure.value;
        });
      });
}

absl::Status RemoveFromJobHistory(metadata::RecordStore& records, const pb::BackupJob& job) {
  const std::string key = BackupJobKey(job);
  return Decide(records, [&](Draft& draft) {
    const auto queue = draft.Find<pb::BackupQueue>(BackupQueueKey(job));
    if (queue && std::ranges::count(queue->jobs(), key) > 0) return false;
    if (!job.token_key().empty() && draft.FindText(job.token_key()) == job.id())
      draft.Remove(job.token_key());
    draft.Remove(key);
    return true;
  });
}

absl::Status TrimJobHistory(metadata::RecordStore& records, const char* kind, uint64_t now_ms) {
  std::map<std::string, uint32_t> newer;  // by account
  return ForEachParsedRecord<pb::BackupJob>(records, kind, [&](const pb::BackupJob& job) {
    const bool is_old =
        newer[job.account()]++ >= kJobHistoryPerAccount || job.ended_ms() + kJobHistoryMs < now_ms;
    return HasBackupJobEnded(job) && is_old ? RemoveFromJobHistory(records, job) : absl::OkStatus();
  });
}

class ExpireBackupsJob final : public Job {
 public:
  const char* name() const override { return "expire_backups"; }
  int64_t interval_ms() const override { return 60'000; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    const auto now_ms = TakeNewestState(context);
    if (!now_ms.ok()) return now_ms.status();
    metadata::RecordStore records(&context.metadata, context.signal);
    const absl::Status expired = ExpireRecoveryPoints(records, *now_ms);
    if (absl::IsFailedPrecondition(expired)) return RoundEnd::kIdle;  // feature version 1
    OPENEFS_RETURN_IF_ERROR(expired);
    if (*now_ms >= next_trim_ms_) {
      OPENEFS_RETURN_IF_ERROR(TrimJobHistory(records, backup_keys::kBackupJobs, *now_ms));
      OPENEFS_RETURN_IF_ERROR(TrimJobHistory(records, backup_keys::kRestoreJobs, *now_ms));
      next_trim_ms_ = *now_ms + kTrimJobHistoryMs;
    }
    OPENEFS_RETURN_IF_ERROR(ForgetObsoleteBackupFailures(records));
    return RoundEnd::kDone;
  }

 private:
  uint64_t next_trim_ms_ = 0;
};

}  // namespace

std::unique_ptr<Job> MakeExpireBackupsJob() { return std::make_unique<ExpireBackupsJob>(); }

}  // namespace openefs::control
