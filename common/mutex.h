// Mutex and CondVar: std's, with the annotations that clang's thread-safety analysis wants.
// absl::Mutex is not used: Debian's build of it hides its synchronization from ThreadSanitizer,
// which then reports races that are none.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "absl/base/thread_annotations.h"

namespace openefs {

class ABSL_LOCKABLE Mutex {
 public:
  // Not inlined: a fiber that changes threads could keep the address of the old thread's counter.
  [[gnu::noinline]] void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() {
    ++held_;
    mu_.lock();
  }
  [[gnu::noinline]] void Unlock() ABSL_UNLOCK_FUNCTION() {
    --held_;
    mu_.unlock();
  }
  [[gnu::noinline]] bool TryLock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) {
    if (!mu_.try_lock()) return false;
    ++held_;
    return true;
  }

  // How many mutexes the calling thread holds.
  [[gnu::noinline]] static int HeldByThisThread() { return held_; }

 private:
  friend class CondVar;
  static inline thread_local int held_ = 0;
  std::mutex mu_;
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mu) ABSL_EXCLUSIVE_LOCK_FUNCTION(mu) : mu_(mu) { mu_.Lock(); }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mu_.Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mu_;
};

// Wakes without cause at times: wait in a loop.
class CondVar {
 public:
  void Wait(Mutex& mu) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    std::unique_lock<std::mutex> lock(mu.mu_, std::adopt_lock);
    condition_.wait(lock);
    lock.release();
  }

  // Also returns, with false, once `timeout_ms` has passed.
  bool WaitForMs(Mutex& mu, int64_t timeout_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    std::unique_lock<std::mutex> lock(mu.mu_, std::adopt_lock);
    // system_clock would follow jumps of the wall clock; wait_for is on the steady one.
    const auto status = condition_.wait_for(lock, std::chrono::milliseconds(timeout_ms));
    lock.release();
    return status == std::cv_status::no_timeout;
  }

  void Signal() { condition_.notify_one(); }
  void SignalAll() { condition_.notify_all(); }

 private:
  std::condition_variable condition_;
};

}  // namespace openefs
