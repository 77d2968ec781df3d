// A few threads for work that may wait for the disk, or that computes for long.
#pragma once

#include <cstddef>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/fair_queue.h"
#include "common/mutex.h"

namespace openefs {

class WorkerPool {
 public:
  // Called once: with true by a thread of the pool, or with false by a caller whose Submit failed,
  // so that whatever waits for the job hears of it.
  using Job = absl::AnyInvocable<void(bool run)>;

  enum class Priority {
    kNormal,
    kBulk,  // its threads interrupt no other thread, and weigh a fifth of one with the scheduler
  };

  // With `jobs_per_turn`, a thread runs up to so many queued jobs in one Turn (turn.h), so that
  // they share their messages. It never waits for more.
  WorkerPool(int threads, size_t max_queued, Priority priority = Priority::kNormal,
             int jobs_per_turn = 0);
  ~WorkerPool() { Stop(); }

  // False: the queue is full, or the pool has stopped; the job was not taken. Any thread.
  // Requesters share the pool by the `bytes` of their jobs; the jobs of each begin in their order.
  [[nodiscard]] bool Submit(Job& job, const Requester& requester = {}, uint64_t bytes = 0);

  // For a pool of no threads, whose owner has them all (a simulator): runs the next job on the
  // calling thread. False: there is none.
  bool RunOne();

  // Runs what is queued and ends the threads. Not from a job.
  void Stop();

  size_t queued() const;

 private:
  void Run(Priority priority, int jobs_per_turn);

  const size_t max_queued_;

  mutable Mutex mu_;
  CondVar wake_;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  FairQueue<Job> queue_ ABSL_GUARDED_BY(mu_);

  std::vector<std::thread> threads_;
};

}  // namespace openefs
