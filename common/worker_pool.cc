#include "common/worker_pool.h"

#include <optional>
#include <utility>
#include "common/thread_name.h"
#include "common/thread_priority.h"
#include "common/turn.h"

namespace openefs {

WorkerPool::WorkerPool(int threads, size_t max_queued, Priority priority, int jobs_per_turn)
    : max_queued_(max_queued) {
  for (int i = 0; i < threads; ++i)
    threads_.emplace_back([=, this] { Run(priority, jobs_per_turn); });
}

bool WorkerPool::Submit(Job& job, const Requester& requester, uint64_t bytes) {
  {
    MutexLock lock(mu_);
    if (stopping_ || !queue_.HasRoom(requester, queue_.size() + 1, max_queued_)) return false;
    queue_.Push(requester, std::move(job), bytes);
  }
  wake_.Signal();
  return true;
}

bool WorkerPool::RunOne() {
  Job job;
  {
    MutexLock lock(mu_);
    if (queue_.empty()) return false;
    job = queue_.Pop();
  }
  job(true);
  return true;
}

void WorkerPool::Stop() {
  {
    MutexLock lock(mu_);
    stopping_ = true;
    wake_.SignalAll();
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

size_t WorkerPool::queued() const {
  MutexLock lock(mu_);
  return queue_.size();
}

void WorkerPool::Run(Priority priority, int jobs_per_turn) {
  NameThread("worker");
  if (priority == Priority::kBulk) RunInBackground();
  while (true) {
    Job job;
    {
      MutexLock lock(mu_);
      while (queue_.empty() && !stopping_) wake_.Wait(mu_);
      if (queue_.empty()) return;
      job = queue_.Pop();
    }
    std::optional<Turn> turn;
    if (jobs_per_turn > 0) turn.emplace();
    job(true);
    for (int ran = 1; ran < jobs_per_turn && RunOne();) ++ran;
  }
}

}  // namespace openefs
