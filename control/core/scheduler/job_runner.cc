#include "control/core/scheduler/job_runner.h"

#include <algorithm>
#include <utility>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "control/core/scheduler/job_failures.h"

namespace openefs::control {
namespace {

// How often a job looks whether there is a cluster yet.
constexpr int64_t kNoClusterMs = 25;

}  // namespace

JobRunner::JobRunner(std::vector<std::unique_ptr<Job>> jobs, metadata::MetadataClient* metadata,
                     datastore::BlobClient* blobs, ConnectDataNode connect,
                     std::function<metadata::ClusterStatePtr()> cluster, std::string holder,
                     const Clock* clock, JobRunnerOptions options)
    : metadata_(metadata),
      blobs_(blobs),
      connect_(std::move(connect)),
      cluster_(std::move(cluster)),
      holder_(std::move(holder)),
      clock_(clock),
      options_(options) {
  for (std::unique_ptr<Job>& job : jobs) jobs_.push_back(Schedule(std::move(job)));
  for (Scheduled& scheduled : jobs_) {
    threads_.emplace_back([this, &scheduled] { Loop(scheduled); });
  }
}

JobRunner::~JobRunner() { Stop(); }

void JobRunner::Stop() {
  signal_->Stop();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

JobRunner::Scheduled JobRunner::Schedule(std::unique_ptr<Job> job) const {
  const metrics::Labels labels = {{"job", job->name()}};
  Scheduled scheduled;
  scheduled.rounds =
      &metrics::GetCounter("openefs_job_rounds_total", "Rounds of background jobs", labels);
  scheduled.failures = &FailuresOf(*job);
  scheduled.items = &metrics::GetCounter(
      "openefs_job_items_total", "Blobs collected, swept or repaired; purge entries", labels);
  scheduled.leading = &metrics::GetGauge("openefs_job_leading",
                                         "1 while this process holds the job's lease", labels);
  scheduled.lease_ms = std::min(options_.lease_ms, job->longest_lease_ms());
  scheduled.lease = std::make_unique<JobLease>(
      JobLease::Options{job->name(), holder_, scheduled.lease_ms,
                        job->is_partitioned() && !options_.is_only_runner},
      metadata_, signal_);
  scheduled.backoff = {options_.retry_ms, options_.max_retry_ms};
  scheduled.job = std::move(job);
  return scheduled;
}

void JobRunner::Loop(Scheduled& scheduled) {
  do {
    const metadata::ClusterStatePtr cluster = cluster_();
    if (cluster == nullptr) {  // not formatted, or nobody reached yet
      scheduled.due_ms = clock_->MonotonicMs() + kNoClusterMs;
    } else if (!scheduled.job->HasWork(*cluster) || scheduled.job->Yields()) {
      scheduled.leading->Set(0);
      scheduled.due_ms = clock_->MonotonicMs() + scheduled.job->idle_interval_ms();
    } else {
      RunRound(scheduled, cluster);
    }
  } while (signal_->Sleep(scheduled.due_ms - clock_->MonotonicMs()));
  scheduled.job->Join();
  scheduled.leading->Set(0);
}

void JobRunner::RunRound(Scheduled& scheduled, const metadata::ClusterStatePtr& cluster) {
  const auto hold = [this, &scheduled, needs_workers = scheduled.job->NeedsWorkers()] {
    return scheduled.lease->Hold(clock_->MonotonicMs(), needs_workers);
  };
  const auto held = hold();
  scheduled.leading->Set(held.ok() && scheduled.lease->leads());
  if (held.ok() && !held->has_value()) {
    scheduled.due_ms = clock_->MonotonicMs() + scheduled.lease_ms / 2;
    return;
  }
  JobContext context{*metadata_, *blobs_, connect_, *clock_, signal_, cluster, *scheduled.items};
  context.concurrent = true;
  context.renew_lease = [hold] { hold().IgnoreError(); };  // the next round learns the outcome
  if (held.ok()) context.partition = **held;
  const absl::StatusOr<RoundEnd> round =
      held.ok() ? scheduled.job->RunRound(context) : absl::StatusOr<RoundEnd>(held.status());
  scheduled.rounds->Add();
  if (!round.ok() && !signal_->Stopped()) {
    scheduled.failures->Add();
    Log(LogLevel::kWarning, "control.job.failed",
        {{"job", scheduled.job->name()}, {"error", round.status().ToString()}});
  }
  scheduled.due_ms = clock_->MonotonicMs() + DelayAfter(scheduled, round);
}

int64_t JobRunner::DelayAfter(Scheduled& scheduled, const absl::StatusOr<RoundEnd>& round) const {
  if (!round.ok()) return scheduled.backoff.NextMs();
  scheduled.backoff.Reset();
  switch (*round) {
    case RoundEnd::kIdle:
      return scheduled.job->idle_interval_ms();
    case RoundEnd::kDone:
      return scheduled.job->interval_ms();
    case RoundEnd::kMore:
      return std::min(options_.pause_ms, scheduled.job->longest_pause_ms());
  }
  return scheduled.job->interval_ms();
}

}  // namespace openefs::control
