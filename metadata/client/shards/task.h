// Coroutines over callbacks. The metadata client has no executor: a task goes on in whichever
// thread brings its answer, and the simulator steps it message by message.
#pragma once

#include <atomic>
#include <coroutine>
#include <exception>
#include <optional>
#include <utility>

namespace openefs::metadata {

// Begins when it is awaited, once.
template <typename T>
class [[nodiscard]] Task {
 public:
  struct promise_type;
  using Handle = std::coroutine_handle<promise_type>;

  struct Return : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle ended) noexcept { return ended.promise().caller; }
  };

  struct promise_type {
    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    Return final_suspend() noexcept { return {}; }
    void return_value(T returned) { value.emplace(std::move(returned)); }
    void unhandled_exception() { std::terminate(); }

    std::optional<T> value;
    std::coroutine_handle<> caller;
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return false; }
  Handle await_suspend(std::coroutine_handle<> caller) {
    handle_.promise().caller = caller;
    return handle_;
  }
  T await_resume() { return *std::move(handle_.promise().value); }

 private:
  explicit Task(Handle handle) : handle_(handle) {}

  Handle handle_;
};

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

}  // namespace openefs::metadata
