// Runs blocking tasks in parallel, and keeps the first error.
#pragma once

#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/check.h"
#include "common/mutex.h"
#include "common/worker_pool.h"

namespace openefs::control {

// One thread calls it.
class TaskGroup {
 public:
  using Task = absl::AnyInvocable<absl::Status()>;

  explicit TaskGroup(int threads) : threads_(threads), pool_(threads, threads) {}

  // Waits for an idle thread. After an error it returns that, and drops the task.
  absl::Status Run(Task task) {
    {
      MutexLock lock(mu_);
      while (running_ == threads_) finished_.Wait(mu_);
      if (!status_.ok()) return status_;
      ++running_;
    }
    WorkerPool::Job job = [this, task = std::move(task)](bool) mutable {
      const absl::Status status = task();
      MutexLock lock(mu_);
      status_.Update(status);
      --running_;
      finished_.SignalAll();
    };
    OPENEFS_CHECK(pool_.Submit(job));
    return absl::OkStatus();
  }

  absl::Status Wait() {
    MutexLock lock(mu_);
    while (running_ > 0) finished_.Wait(mu_);
    return status_;
  }

 private:
  const int threads_;
  Mutex mu_;
  CondVar finished_;
  int running_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status status_ ABSL_GUARDED_BY(mu_);
  WorkerPool pool_;  // last: its destructor waits for the tasks
};

}  // namespace openefs::control
