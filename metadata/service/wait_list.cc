#include "metadata/service/wait_list.h"

#include <algorithm>
#include <utility>

#include "common/turn.h"

namespace openefs::metadata {

void WaitList::Open() {
  MutexLock lock(mu_);
  open_ = true;
}

void WaitList::Close() {
  {
    MutexLock lock(mu_);
    open_ = false;
  }
  WakeIf(End::kClosed, [](Waiter&) { return true; });
}

void WaitList::Add(Waiter waiter, Limits limits) {
  End end = End::kNoRoom;
  {
    MutexLock lock(mu_);
    if (!open_) {
      end = End::kClosed;
    } else if (waiter.is_ready()) {
      end = End::kReady;
    } else if (HasRoom(waiter.client, limits)) {
      waiters_.push_back(std::move(waiter));
      return;
    }
  }
  waiter.wake(end);
}

bool WaitList::HasRoom(uint64_t client, Limits limits) const {
  if (waiters_.size() >= limits.total) return false;
  return waiters_.size() < limits.per_client ||
         std::cmp_less(std::ranges::count(waiters_, client, &Waiter::client), limits.per_client);
}

void WaitList::WakeReady() {
  WakeIf(End::kReady, [](Waiter& waiter) { return waiter.is_ready(); });
}

void WaitList::WakeExpired(int64_t now_ms) {
  WakeIf(End::kTimeout, [now_ms](Waiter& waiter) { return waiter.deadline_ms <= now_ms; });
}

void WaitList::WakeIf(End end, absl::FunctionRef<bool(Waiter&)> condition) {
  std::list<Waiter> woken;
  {
    MutexLock lock(mu_);
    for (auto next = waiters_.begin(); next != waiters_.end();) {
      const auto waiter = next++;
      if (condition(*waiter)) woken.splice(woken.end(), waiters_, waiter);
    }
  }
  if (woken.empty()) return;
  const Turn turn;  // the requests share a read barrier, and their replies a write
  for (Waiter& waiter : woken) waiter.wake(end);
}

}  // namespace openefs::metadata
