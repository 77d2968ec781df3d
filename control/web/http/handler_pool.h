// The threads that run an HTTP server's handlers, with a bulkhead for each kind of request.
//
// A handler blocks while it waits for a KMS, a backup store or another cluster. So a kind takes a
// further thread, or place in the queue, only while it has fewer than are free. The pool has twice
// what one kind may take.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "common/mutex.h"

namespace openefs::control {

// Any thread.
class HandlerPool {
 public:
  using Job = absl::AnyInvocable<void()>;

  // The limits are those of one kind.
  HandlerPool(size_t threads, size_t max_waiting)
      : threads_(threads), max_waiting_(max_waiting), pool_(2 * threads) {}
  ~HandlerPool() { Stop(); }

  // False: too many wait, and the job is dropped. The jobs of a kind begin in their order.
  [[nodiscard]] bool Submit(const std::string& kind, Job job);
  // Waits for the jobs that run. No other one begins.
  void Stop();

 private:
  struct Waiting {
    uint64_t arrival = 0;
    Job job;
  };
  struct Kind {
    size_t running = 0;
    std::deque<Waiting> waiting;
  };
  using Kinds = std::map<std::string, Kind>;

  bool MayRun(const Kind& kind) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Run(Kinds::iterator kind, Job job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnEnded(Kinds::iterator kind) ABSL_LOCKS_EXCLUDED(mu_);

  const size_t threads_;
  const size_t max_waiting_;

  Mutex mu_;
  Kinds kinds_ ABSL_GUARDED_BY(mu_);  // that have a job
  size_t running_ ABSL_GUARDED_BY(mu_) = 0;
  size_t waiting_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t arrivals_ ABSL_GUARDED_BY(mu_) = 0;

  boost::asio::thread_pool pool_;
};

}  // namespace openefs::control
