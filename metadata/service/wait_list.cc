#include "metadata/service/wait_list.h"

#include <algorithm>
#include <iterator>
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
  WakeIf(End::kClosed, 0, UINT64_MAX, [](Waiter&) { return true; });
}

void WaitList::Add(Waiter waiter, Limits limits) {
  End end = End::kNoRoom;
  {
    MutexLock lock(mu_);
    if (!open_) {
      end = End::kClosed;
    } else if (waiter.is_ready()) {
      end = End::kReady;
    } else if (HasRoom(waiter, limits)) {
      std::list<Waiter>& of_subject = waiters_[waiter.subject];
      of_subject.push_back(std::move(waiter));
      ++size_;
      return;
    }
  }
  waiter.wake(end);
}

bool WaitList::HasRoom(const Waiter& waiter, Limits limits) const {
  if (size_ >= limits.total) return false;
  const auto found = waiters_.find(waiter.subject);
  if (found == waiters_.end() || found->second.size() < limits.per_client) return true;
  return std::cmp_less(std::ranges::count(found->second, waiter.client, &Waiter::client),
                       limits.per_client);
}

void WaitList::WakeReady(uint64_t subject) {
  WakeIf(End::kReady, subject, subject, [](Waiter& waiter) { return waiter.is_ready(); });
}

void WaitList::WakeExpired(int64_t now_ms) {
  WakeIf(End::kTimeout, 0, UINT64_MAX,
         [now_ms](Waiter& waiter) { return waiter.deadline_ms <= now_ms; });
}

void WaitList::WakeIf(End end, uint64_t first, uint64_t last,
                      absl::FunctionRef<bool(Waiter&)> condition) {
  std::list<Waiter> woken;
  {
    MutexLock lock(mu_);
    auto subject = waiters_.lower_bound(first);
    while (subject != waiters_.end() && subject->first <= last) {
      std::list<Waiter>& waiters = subject->second;
      for (auto next = waiters.begin(); next != waiters.end();) {
        const auto waiter = next++;
        if (condition(*waiter)) woken.splice(woken.end(), waiters, waiter);
      }
      subject = waiters.empty() ? waiters_.erase(subject) : std::next(subject);
    }
    size_ -= woken.size();
  }
  if (woken.empty()) return;
  const Turn turn;  // the requests share a read barrier, and their replies a write
  for (Waiter& waiter : woken) waiter.wake(end);
}

}  // namespace openefs::metadata
