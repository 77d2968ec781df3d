#include "control/backup/service/queue_runner.h"

#include <cstdint>
#include <string>
#include <utility>

#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/recovery_points.h"
#include "control/core/records/follow_records.h"

namespace openefs::control {
namespace {

// A job's own errors go into its record, and do not count as failures of the cluster.
constexpr Backoff kWaitingJobBackoff = {500, 4'000};

std::optional<pb::BackupJob> FirstJobOfQueue(Draft& draft,
                                             const std::optional<pb::BackupQueue>& queue) {
  if (!queue || queue->jobs().empty()) return std::nullopt;
  return draft.Find<pb::BackupJob>(queue->jobs(0));
}

// It only selects a lane, so the step reports any error.
std::string StoreOfQueue(metadata::RecordStore& records, const metadata::Record& queue) {
  Draft draft(records, /*again=*/false);
  const auto job = FirstJobOfQueue(draft, draft.Parse<pb::BackupQueue>(queue));
  return job && !job->store().empty() ? job->store() : draft.FindText(kCurrentBackupStore);
}

}  // namespace

int64_t BackupQueueRunner::interval_ms() const { return 1'000; }

absl::Status BackupQueueRunner::Discover(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto note = [&](const metadata::Record& record) {
    if (record.revision == 0) return Remove(record.key);
    const auto step = [this, key = record.key, pause = kWaitingJobBackoff](
                          JobContext& own) mutable -> absl::StatusOr<Requeue> {
      absl::StatusOr<Requeue> next = Serve(own, key, pause);
      if (absl::IsAborted(next.status())) return Requeue::Now();
      return next;
    };
    Add(record.key, step, StoreOfQueue(records, record));
  };
  if (TakeResync()) revision_ = UINT64_MAX;
  return FollowRecords(
      records, queues_, &revision_, [] {}, note);
}

absl::StatusOr<Requeue> BackupQueueRunner::Serve(JobContext& context, const std::string& key,
                                                 Backoff& pause) {
  metadata::RecordStore records(&context.metadata, context.signal);
  Draft draft(records, /*again=*/false);
  const auto queue = draft.Find<pb::BackupQueue>(key);
  const auto first = FirstJobOfQueue(draft, queue);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!first) return Requeue::Never();
  const auto now_ms = TakeNewestState(context);
  if (!now_ms.ok()) return now_ms.status();

  ActiveBackupJob job(context, services_, *first, *now_ms);
  const absl::Status step = HasBackupJobEnded(*first) ? absl::OkStatus() : Advance(job);
  if (context.signal->Stopped()) return absl::CancelledError("stopping");
  if (!step.ok()) {
    // The first error after a long shutdown is no reason to give up.
    const bool is_stuck = !job.record().message().empty() && !job.record().restore().paused() &&
                          *now_ms > queue->progress_ms() + kBackupDayMs;
    const bool retry = (IsRetryableBackupError(step) || absl::IsAborted(step)) && !is_stuck;
    OPENEFS_RETURN_IF_ERROR(job.SaveOutcome(retry ? job.record().state() : pb::BackupJob::FAILED,
                                            std::string(step.message())));
  }
  if (!HasBackupJobEnded(job.record())) {
    const bool progressed = step.ok() && job.record().version() != first->version();
    return progressed ? Requeue::Now() : Requeue::After(pause.NextMs());
  }
  OPENEFS_RETURN_IF_ERROR(CleanUp(job));
  context.items.Add();
  return Requeue::Now();
}

}  // namespace openefs::control
