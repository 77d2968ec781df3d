#include "control/backup/queue_runner.h"

#include <cstdint>
#include <string>
#include <utility>

#include "common/return_if_error.h"
#include "control/backup/job_records.h"
#include "control/backup/recovery_points.h"

namespace openefs::control {

int64_t BackupQueueRunner::interval_ms() const { return 1'000; }

absl::StatusOr<RoundEnd> BackupQueueRunner::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto page = records.List(queues_, cursor_, 1);
  if (absl::IsFailedPrecondition(page.status())) return RoundEnd::kIdle;  // feature version 1
  if (!page.ok()) return page.status();
  if (page->records.empty()) {
    cursor_.clear();
    return std::exchange(progressed_, false) ? RoundEnd::kMore : RoundEnd::kIdle;
  }
  cursor_ = page->records.front().key;
  Draft draft(records, /*again=*/false);
  const absl::Status served = Serve(context, draft, page->records.front());
  if (!served.ok() && !absl::IsAborted(served)) return served;
  return RoundEnd::kMore;
}

absl::Status BackupQueueRunner::Serve(JobContext& context, Draft& draft,
                                      const metadata::Record& record) {
  const auto queue = draft.Parse<pb::BackupQueue>(record);
  if (!queue || queue->jobs().empty()) return draft.status();
  const auto first = draft.Find<pb::BackupJob>(queue->jobs(0));
  if (!first) return draft.status();
  const auto now_ms = TakeNewestState(context);
  if (!now_ms.ok()) return now_ms.status();

  ActiveBackupJob job(context, services_, *first, *now_ms);
  const absl::Status step = HasBackupJobEnded(*first) ? absl::OkStatus() : Advance(job);
  if (context.signal->Stopped()) return absl::CancelledError("stopping");
  if (step.ok()) {
    progressed_ |= job.record().version() != first->version();
  } else {
    // The first error after a long shutdown is no reason to give up.
    const bool is_stuck =
        !job.record().message().empty() && *now_ms > queue->progress_ms() + kBackupDayMs;
    const bool retry = (IsRetryableBackupError(step) || absl::IsAborted(step)) && !is_stuck;
    OPENEFS_RETURN_IF_ERROR(job.SaveOutcome(retry ? job.record().state() : pb::BackupJob::FAILED,
                                            std::string(step.message())));
  }
  if (!HasBackupJobEnded(job.record())) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(CleanUp(job));
  context.items.Add();
  progressed_ = true;
  return absl::OkStatus();
}

}  // namespace openefs::control
