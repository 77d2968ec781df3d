// A task that begins on a thread which must not block, and goes on on another thread if it has to.
//
//   Fiber fiber([&] { ...; if (!cached) Fiber::WillBlock(); ... });
//   if (!fiber.Start()) GiveToWorker(std::move(fiber));  // which calls Finish
//
// The task has a stack of its own, so nothing that it has done is done again.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace openefs::metadata {

// For one thread at a time. An exception of the task leaves Start or Finish.
class Fiber {
 public:
  // Stacks of a process. Each takes two of its 65,530 mappings, and the pages that tasks touched.
  static constexpr size_t kMaxStacks = 1'024;

  Fiber() = default;
  // A task that is paused when its fiber goes is unwound.
  explicit Fiber(absl::AnyInvocable<void()> task) : task_(std::move(task)) {}

  // Runs the task until it ends (true) or would block. It does not begin if no more stacks are free
  // than it shall `leave` to others. Once, and not from a task.
  [[nodiscard]] bool Start(size_t leave = 0);
  // Runs what is left of the task, which may be all or nothing. The calling thread may block.
  void Finish();

  // Whether the caller is a task inside Start.
  static bool MustNotBlock();
  // Returns on a thread that may block: such a task pauses until Finish, other callers go on at
  // once. So the task must hold no lock, handle no exception and refer to no thread-local object.
  // A task that pauses while it holds a Mutex aborts the process.
  static void WillBlock();

 private:
  class Stack;
  struct GiveBack {
    void operator()(Stack* stack) const;
  };

  absl::AnyInvocable<void()> task_;         // until it begins
  std::unique_ptr<Stack, GiveBack> stack_;  // from then on, until it ends
};

}  // namespace openefs::metadata
