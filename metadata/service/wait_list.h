// Requests that a leader holds until a condition is met, bounded in number and time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "common/mutex.h"

namespace openefs::metadata {

// Any thread.
class WaitList {
 public:
  enum class End { kReady, kTimeout, kNoRoom, kClosed };

  struct Waiter {
    uint64_t client = 0;
    int64_t deadline_ms = 0;
    absl::AnyInvocable<bool()> is_ready;  // runs under the list's lock
    absl::AnyInvocable<void(End)> wake;   // runs once, without the lock, possibly inside Add
  };
  struct Limits {
    size_t total = 0;
    size_t per_client = 0;
  };

  // The list starts closed.
  void Open();
  void Close();

  void Add(Waiter waiter, Limits limits);
  // To be called after conditions may have changed.
  void WakeReady();
  void WakeExpired(int64_t now_ms);

 private:
  bool HasRoom(uint64_t client, Limits limits) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WakeIf(End end, absl::FunctionRef<bool(Waiter&)> condition) ABSL_LOCKS_EXCLUDED(mu_);

  Mutex mu_;
  bool open_ ABSL_GUARDED_BY(mu_) = false;
  std::list<Waiter> waiters_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
