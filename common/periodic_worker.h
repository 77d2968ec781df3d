// A background thread that runs one function again and again, with a pause in between.
#pragma once

#include <cstdint>
#include <memory>
#include <thread>

#include "absl/functional/any_invocable.h"
#include "common/mutex.h"
#include "common/stop_signal.h"

namespace openefs {

// Declare it after the members that its function uses, so that it is destroyed before them.
class PeriodicWorker {
 public:
  // Returns the pause before the next iteration in milliseconds, or one of the constants below.
  using Iteration = absl::AnyInvocable<int64_t()>;
  static constexpr int64_t kUntilWoken = -1;
  static constexpr int64_t kFinished = -2;

  enum class Priority { kNormal, kBackground };

  PeriodicWorker() = default;
  explicit PeriodicWorker(Priority priority) : priority_(priority) {}
  ~PeriodicWorker() { Stop(); }
  PeriodicWorker(const PeriodicWorker&) = delete;
  PeriodicWorker& operator=(const PeriodicWorker&) = delete;

  // At most one of these, once. `name` is a literal of up to 15 bytes that names the thread.
  void Start(const char* name, int64_t first_pause_ms, Iteration iteration);
  void StartEvery(const char* name, int64_t pause_ms, absl::AnyInvocable<void()> iteration);

  // Ends the current pause, or else skips the next one. Any thread.
  void Wake();

  // Stops signal() and waits for the current iteration. Returns false if the worker was never
  // started or is stopped already. Only the owner calls it.
  bool Stop();

  // For waits inside an iteration that Stop must interrupt.
  const std::shared_ptr<StopSignal>& signal() const { return signal_; }

 private:
  // False: the thread must end.
  bool Pause(int64_t ms);

  const Priority priority_ = Priority::kNormal;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();
  Mutex mu_;
  CondVar wake_;
  bool woken_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace openefs
