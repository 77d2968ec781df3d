// A job whose work divides by key, usually by file system. The job says which keys exist and what
// a step of each does; this class runs the steps through a WorkQueue.
//
// Under JobRunner each step has a thread, and may outlast many rounds while the lease is renewed.
// Without `JobContext::concurrent`, a round runs one step of each due key on the caller's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "control/core/scheduler/job.h"
#include "control/core/scheduler/work_queue.h"

namespace openefs::control {

// When a key needs its next step.
struct Requeue {
  static Requeue Now() { return {0}; }
  static Requeue After(int64_t ms) { return {ms}; }
  static Requeue Never() { return {WorkQueue::kNever}; }  // until it is added again

  int64_t delay_ms;
};

class QueuedJob : public Job {
 public:
  // Steps of one key never overlap in a process. A step runs beside Discover and the steps of other
  // keys, so it captures by value. An error is logged, counted and retried with backoff.
  using Step = std::function<absl::StatusOr<Requeue>(JobContext&)>;

  explicit QueuedJob(WorkQueueOptions options = {}) : queue_(options) {}

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) final;
  void Join() final;

 protected:
  // Begins every round, and calls the functions below.
  virtual absl::Status Discover(JobContext& context) = 0;

  // False: every process runs all keys, and each step does only `JobContext::partition`.
  virtual bool DividesKeys() const { return true; }

  // As WorkQueue::Add. Replaces the key's step, which otherwise keeps its state between calls.
  void Add(const std::string& key, Step step, const std::string& lane = "", int64_t delay_ms = 0);
  // A running step is not interrupted.
  void Remove(const std::string& key);
  void RemoveAll();
  bool Contains(const std::string& key) const { return queue_.contains(key); }
  // True every few minutes. Discover should then list everything, because a recovery of the system
  // group repeats the revisions by which it follows changes.
  bool TakeResync();
  size_t key_count() const { return steps_.size(); }

 private:
  using Outcome = std::pair<std::string, absl::StatusOr<Requeue>>;

  std::optional<std::string> TakeOwn(const JobContext& context, int64_t now_ms);
  void RunInline(JobContext& context);
  void RunOnThreads(const JobContext& context);
  void Finish(const JobContext& context, const Outcome& outcome);

  WorkQueue queue_;
  std::map<std::string, std::shared_ptr<Step>> steps_;
  int64_t round_ms_ = INT64_MIN;  // when this round began
  int64_t next_resync_ms_ = INT64_MIN;
  std::shared_ptr<Inbox<Outcome>> outcomes_;
  std::map<std::string, std::jthread> threads_;
};

}  // namespace openefs::control
