#include "control/core/scheduler/queued_job.h"

#include <algorithm>
#include <vector>

#include "common/crc32c.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/violations.h"
#include "control/core/scheduler/job_failures.h"

namespace openefs::control {
namespace {

// While steps run, a round lasts this long. Then the lease is renewed and new keys are discovered.
constexpr int64_t kQueuedRoundMs = 500;
// Partitions change, so the key of another process stays in the queue.
constexpr int64_t kForeignKeyRecheckMs = 1'000;
// A key that has stopped at a violation (stopped_jobs.h) looks so often whether it was resumed.
constexpr int64_t kStoppedKeyRecheckMs = 10'000;

}  // namespace

void QueuedJob::Add(const std::string& key, Step step, const std::string& lane, int64_t delay_ms) {
  steps_[key] = std::make_shared<Step>(std::move(step));
  queue_.Add(key, lane, round_ms_ + delay_ms);
}

void QueuedJob::Remove(const std::string& key) {
  queue_.Remove(key);
  steps_.erase(key);
}

void QueuedJob::RemoveAll() {
  for (const auto& [key, step] : std::exchange(steps_, {})) queue_.Remove(key);
}

bool QueuedJob::TakeResync() {
  constexpr int64_t kResyncMs = 300'000;
  if (round_ms_ < next_resync_ms_) return false;
  next_resync_ms_ = round_ms_ + kResyncMs;
  return true;
}

void QueuedJob::Join() { threads_.clear(); }

absl::StatusOr<RoundEnd> QueuedJob::RunRound(JobContext& context) {
  round_ms_ = context.clock.MonotonicMs();
  OPENEFS_RETURN_IF_ERROR(Discover(context));
  if (context.concurrent) {
    RunOnThreads(context);
  } else {
    RunInline(context);
  }
  if (context.signal->Stopped()) return absl::CancelledError("stopping");
  const int64_t now_ms = context.clock.MonotonicMs();
  if (!threads_.empty() || queue_.NextDueMs() <= now_ms) return RoundEnd::kMore;
  return queue_.NextDueMs() < now_ms + idle_interval_ms() ? RoundEnd::kDone : RoundEnd::kIdle;
}

std::optional<std::string> QueuedJob::TakeOwn(const JobContext& context, int64_t now_ms) {
  if (context.signal->Stopped()) return std::nullopt;
  while (auto key = queue_.Take(now_ms)) {
    if (!DividesKeys() || Crc32c(*key) % context.partition.count == context.partition.index)
      return key;
    queue_.Finish(*key, now_ms + kForeignKeyRecheckMs);
  }
  return std::nullopt;
}

void QueuedJob::RunInline(JobContext& context) {
  std::vector<std::string> again;  // held back, so that each key has one step in a round
  while (const auto key = TakeOwn(context, round_ms_)) {
    absl::StatusOr<Requeue> next = (*steps_.at(*key))(context);
    if (next.ok() && next->delay_ms <= 0) {
      again.push_back(*key);
      next = Requeue::After(1);
    }
    Finish(context, {*key, next});
  }
  for (const std::string& key : again) queue_.Add(key, queue_.LaneOf(key), round_ms_);
}

void QueuedJob::RunOnThreads(const JobContext& context) {
  if (outcomes_ == nullptr) outcomes_ = std::make_shared<Inbox<Outcome>>(context.signal);
  const int64_t end_ms = context.clock.MonotonicMs() + kQueuedRoundMs;
  while (!context.signal->Stopped()) {
    const int64_t now_ms = context.clock.MonotonicMs();
    while (const auto key = TakeOwn(context, now_ms)) {
      threads_[*key] = std::jthread(
          [key = *key, step = steps_.at(*key), own = context, outcomes = outcomes_]() mutable {
            own.renew_lease = nullptr;  // the job's thread renews it
            outcomes->Put({key, (*step)(own)});
          });
    }
    if (threads_.empty() || now_ms >= end_ms) return;
    if (const auto outcome = outcomes_->Take(std::min(end_ms, queue_.NextDueMs()) - now_ms)) {
      threads_.erase(outcome->first);
      Finish(context, *outcome);
    }
  }
}

void QueuedJob::Finish(const JobContext& context, const Outcome& outcome) {
  const auto& [key, next] = outcome;
  const int64_t now_ms = context.clock.MonotonicMs();
  if (next.ok()) {
    queue_.Finish(key, now_ms + std::min(next->delay_ms, WorkQueue::kNever - now_ms));
    if (!queue_.contains(key)) steps_.erase(key);
    return;
  }
  if (IsViolation(next.status())) return queue_.Finish(key, now_ms + kStoppedKeyRecheckMs);
  queue_.Fail(key, now_ms);
  if (context.signal->Stopped()) return;
  FailuresOf(*this).Add();
  Log(LogLevel::kWarning, "control.job.failed",
      {{"job", name()}, {"key", key}, {"error", next.status().ToString()}});
}

}  // namespace openefs::control
