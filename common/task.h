// Task<T>: a coroutine that starts when it is awaited and resumes its awaiter when it ends. It has
// no executor and continues on whichever thread resumes it. That suits the metadata client, which
// the simulator drives message by message, and the load generator, which must cost less than the
// server. Code that runs on an Asio executor uses Asio's awaitable.
#pragma once

#include <atomic>
#include <coroutine>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace openefs {

template <typename T>
class Task;

namespace internal {

struct PromiseBase {
  struct Final {
    bool await_ready() noexcept { return false; }
    template <typename Promise>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> ended) noexcept {
      return ended.promise().awaiter;
    }
    void await_resume() noexcept {}
  };

  std::suspend_always initial_suspend() noexcept { return {}; }
  Final final_suspend() noexcept { return {}; }
  [[noreturn]] void unhandled_exception() noexcept { std::terminate(); }  // errors are values

  std::coroutine_handle<> awaiter = std::noop_coroutine();
};

template <typename T>
struct Promise : PromiseBase {
  Task<T> get_return_object();
  template <typename U = T>
  void return_value(U&& returned) {
    value.emplace(std::forward<U>(returned));
  }
  T Take() { return *std::move(value); }

  std::optional<T> value;
};

template <>
struct Promise<void> : PromiseBase {
  Task<void> get_return_object();
  void return_void() {}
  void Take() {}
};

}  // namespace internal

// To be awaited once. Whoever holds it keeps the coroutine's frame; it must not be destroyed
// between its start and its end.
template <typename T>
class [[nodiscard]] Task {
 public:
  using promise_type = internal::Promise<T>;
  using Handle = std::coroutine_handle<promise_type>;

  explicit Task(Handle handle) : handle_(handle) {}
  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const noexcept { return false; }
  Handle await_suspend(std::coroutine_handle<> awaiter) noexcept {
    handle_.promise().awaiter = awaiter;
    return handle_;
  }
  T await_resume() { return handle_.promise().Take(); }

 private:
  Handle handle_;
};

namespace internal {

template <typename T>
Task<T> Promise<T>::get_return_object() {
  return Task<T>(std::coroutine_handle<Promise>::from_promise(*this));
}
inline Task<void> Promise<void>::get_return_object() {
  return Task<void>(std::coroutine_handle<Promise>::from_promise(*this));
}

}  // namespace internal

// A coroutine that begins at once and that nobody awaits.
struct Background {
  struct promise_type {
    Background get_return_object() { return {}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

// A value that a callback brings: on any thread, before or after it is awaited.
template <typename T>
class Awaited {
 public:
  // To be called once.
  auto Callback() {
    return [this](T value) {
      value_.emplace(std::move(value));
      if (is_half_done_.exchange(true)) waiter_.resume();
    };
  }

  bool await_ready() const { return false; }
  // Clang 16 may put an inlined function's variables into the frame, which another thread frees.
  [[gnu::noinline]] bool await_suspend(std::coroutine_handle<> waiter) {
    waiter_ = waiter;
    return !is_half_done_.exchange(true);
  }
  T await_resume() { return *std::move(value_); }

 private:
  std::optional<T> value_;
  std::coroutine_handle<> waiter_;
  std::atomic<bool> is_half_done_{false};
};

// Starts a task that nobody awaits, on the calling thread; `done` is called when it ends. What it
// waits for must come: a task that is never resumed is never freed.
inline Background Spawn(Task<void> task, absl::AnyInvocable<void()> done = {}) {
  co_await std::move(task);
  if (done) done();
}

// Runs all of them at once on the calling thread; ready when the last has ended.
class [[nodiscard]] JoinAll {
 public:
  explicit JoinAll(std::vector<Task<void>> tasks) : tasks_(std::move(tasks)) {}

  bool await_ready() const noexcept { return tasks_.empty(); }
  void await_suspend(std::coroutine_handle<> awaiter) {
    left_ = tasks_.size() + 1;
    awaiter_ = awaiter;
    // The frame of the awaiter, and this with it, may go with the last Ended().
    std::vector<Task<void>> tasks = std::move(tasks_);
    for (Task<void>& task : tasks) Spawn(std::move(task), [this] { Ended(); });
    Ended();
  }
  void await_resume() {}

 private:
  void Ended() {
    if (--left_ == 0) awaiter_.resume();
  }

  std::vector<Task<void>> tasks_;
  size_t left_ = 0;
  std::coroutine_handle<> awaiter_;
};

}  // namespace openefs
