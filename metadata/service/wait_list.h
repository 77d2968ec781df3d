// Requests that a leader holds until a condition is met, bounded in number and time. The applier
// checks the conditions, so a change looks only at the waiters of its own subject.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "common/mutex.h"

namespace openefs::metadata {

// Any thread.
class WaitList {
 public:
  enum class End { kReady, kTimeout, kNoRoom, kClosed };

  static constexpr uint64_t kAnySubject = 0;

  struct Waiter {
    uint64_t subject = kAnySubject;  // such as a file system
    uint64_t client = 0;
    int64_t deadline_ms = 0;
    absl::AnyInvocable<bool()> is_ready;  // runs under the list's lock
    absl::AnyInvocable<void(End)> wake;   // runs once, without the lock, possibly inside Add
  };
  struct Limits {
    size_t total = 0;
    size_t per_client = 0;  // within one subject
  };

  // The list starts closed.
  void Open();
  void Close();

  void Add(Waiter waiter, Limits limits);
  // To be called after the conditions of the subject's waiters may have changed.
  void WakeReady(uint64_t subject = kAnySubject);
  void WakeExpired(int64_t now_ms);

 private:
  bool HasRoom(const Waiter& waiter, Limits limits) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Among the subjects from `first` to `last`.
  void WakeIf(End end, uint64_t first, uint64_t last, absl::FunctionRef<bool(Waiter&)> condition)
      ABSL_LOCKS_EXCLUDED(mu_);

  Mutex mu_;
  bool open_ ABSL_GUARDED_BY(mu_) = false;
  std::map<uint64_t, std::list<Waiter>> waiters_ ABSL_GUARDED_BY(mu_);  // by subject
  size_t size_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::metadata
