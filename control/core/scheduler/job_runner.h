// Runs background jobs beside each other, each on a thread of its own: a call that hangs holds up
// its own job only.
#pragma once

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/backoff.h"
#include "common/clock.h"
#include "control/core/scheduler/job.h"
#include "control/core/scheduler/job_lease.h"
#include "metadata/client/cluster_watcher.h"

namespace openefs::control {

struct JobRunnerOptions {
  // A job whose holder died starts elsewhere after this long. Renewed at half of it.
  int64_t lease_ms = 20'000;
  // Between rounds of a job that has more to do: what clients get meanwhile.
  int64_t pause_ms = 50;
  // After a failed round; doubles up to max_retry_ms.
  int64_t retry_ms = 1'000;
  int64_t max_retry_ms = 30'000;
  // No other process runs jobs for this cluster, so this one may go on with the leases that it had
  // before a restart.
  bool is_only_runner = false;
};

class JobRunner {
 public:
  // `holder` names this process in leases. What the pointers name must outlive the runner.
  // `cluster` gives the state of the cluster; null as long as there is none.
  JobRunner(std::vector<std::unique_ptr<Job>> jobs, metadata::MetadataClient* metadata,
            datastore::BlobClient* blobs, ConnectDataNode connect,
            std::function<metadata::ClusterStatePtr()> cluster, std::string holder,
            const Clock* clock, JobRunnerOptions options);
  ~JobRunner();  // stops

  // Ends the rounds under way at their next calls. No call starts after it returns.
  void Stop();

 private:
  struct Scheduled {
    std::unique_ptr<Job> job;
    std::unique_ptr<JobLease> lease;
    int64_t lease_ms;
    metrics::Counter* rounds;
    metrics::Counter* failures;
    metrics::Counter* items;
    metrics::Gauge* leading;
    int64_t due_ms = 0;  // monotonic
    Backoff backoff = {0, 0};
  };

  Scheduled Schedule(std::unique_ptr<Job> job) const;
  void Loop(Scheduled& scheduled);
  void RunRound(Scheduled& scheduled, const metadata::ClusterStatePtr& cluster);
  int64_t DelayAfter(Scheduled& scheduled, const absl::StatusOr<RoundEnd>& round) const;

  // Constant.
  metadata::MetadataClient* const metadata_;
  datastore::BlobClient* const blobs_;
  const ConnectDataNode connect_;
  const std::function<metadata::ClusterStatePtr()> cluster_;
  const std::string holder_;
  const Clock* const clock_;
  const JobRunnerOptions options_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

  std::vector<Scheduled> jobs_;       // each its thread's
  std::vector<std::thread> threads_;  // last: they use the rest
};

}  // namespace openefs::control
