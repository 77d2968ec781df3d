// Blocking tasks that run beside each other, and whose results are taken in their order. As many
// run as a window of bytes and the process's memory for transfers allow:
//
//   while (!pipeline.TryStart(bytes, task)) Use(pipeline.TakeOldest());
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <utility>

#include "control/core/pipeline/transfer_memory.h"

namespace openefs::control {

// One thread. Each task has a thread of its own, so it should be worth some MiB. The destructor
// waits for the tasks.
template <typename Result>
class Pipeline {
 public:
  // A task begins while the others have less than `window_bytes()`, which may change at any time.
  explicit Pipeline(std::function<uint64_t()> window_bytes)
      : window_bytes_(std::move(window_bytes)) {}

  // Moves from `task` and starts it as soon as there is room for its `bytes` of memory. False: the
  // oldest task has ended first, and its result must be taken.
  template <typename Task>
  [[nodiscard]] bool TryStart(uint64_t bytes, Task& task) {
    // With two results waiting, their user is the bottleneck, and more would only take memory.
    if (tasks_.size() >= 2 && HasEnded(0, 0) && HasEnded(1, 0)) return false;
    while (!((empty() || memory_.bytes() < window_bytes_()) && memory_.TryGrow(bytes))) {
      if (HasEnded(0, kLookMs)) return false;
    }
    tasks_.push_back({bytes, std::async(std::launch::async, std::move(task))});
    return true;
  }

  // Waits for it.
  Result TakeOldest() {
    Running oldest = std::move(tasks_.front());
    tasks_.pop_front();
    Result result = oldest.result.get();
    memory_.Shrink(oldest.bytes);
    return result;
  }

  bool empty() const { return tasks_.empty(); }

 private:
  // A window that has grown is noticed after so long.
  static constexpr int64_t kLookMs = 20;

  struct Running {
    uint64_t bytes;
    std::future<Result> result;
  };

  bool HasEnded(size_t task, int64_t wait_ms) const {
    return tasks_[task].result.wait_for(std::chrono::milliseconds(wait_ms)) ==
           std::future_status::ready;
  }

  const std::function<uint64_t()> window_bytes_;
  MemoryClaim memory_;
  std::deque<Running> tasks_;  // last: they use the memory
};

}  // namespace openefs::control
