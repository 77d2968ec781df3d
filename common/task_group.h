// Runs blocking tasks in parallel, and keeps the first error.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/check.h"
#include "common/mutex.h"
#include "common/worker_pool.h"

namespace openefs {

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

// Calls `task` with each number below `count`, until one fails.
inline absl::Status RunInParallel(size_t count, int threads,
                                  absl::FunctionRef<absl::Status(size_t)> task) {
  if (count <= 1) return count == 0 ? absl::OkStatus() : task(0);
  TaskGroup tasks(static_cast<int>(std::min<size_t>(count, threads)));
  for (size_t i = 0; i < count; ++i) {
    if (!tasks.Run([task, i] { return task(i); }).ok()) break;
  }
  return tasks.Wait();
}

}  // namespace openefs
