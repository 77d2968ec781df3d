// Memory that connections reserve before they use it. Those that find no room wait.
//
// Each connection belongs to a tenant, such as a file system. A tenant may hold twice as much as
// is free (the dynamic threshold of Choudhury and Hahne), so one whose requests do not end leaves a
// third to the others. Room goes to the tenant that holds least, and there to the connection that
// holds least.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/container/node_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/mutex.h"

namespace openefs {

// Any thread.
class SharedBytes {
 public:
  // True: the bytes are reserved. False: the wait was dismissed.
  using Granted = absl::AnyInvocable<void(bool)>;

  // One connection's part. It must hold and await nothing when it is destroyed.
  class Holder {
    friend class SharedBytes;
    struct Waiter {
      size_t bytes;
      Granted granted;
    };
    uint64_t tenant_ = 0;
    size_t held_bytes_ = 0;
    std::list<Waiter> waiters_;
    std::multimap<size_t, Holder*>::iterator place_;  // valid while it has waiters
  };

  // Tenants that hold nothing may exceed `max_bytes` by a quarter, and by one reservation.
  // `count` hears of each change of the reserved bytes, under the mutex.
  SharedBytes(size_t max_bytes, std::function<void(int64_t)> count)
      : max_bytes_(max_bytes), count_(std::move(count)) {}

  // Reserves the bytes if there is room and nobody of the tenant waits. What the holder has already
  // passes to `tenant`.
  bool TryTake(Holder& holder, uint64_t tenant, size_t bytes) ABSL_LOCKS_EXCLUDED(mu_);
  // Calls `granted` once, on any thread, possibly inside the call.
  void Take(Holder& holder, uint64_t tenant, size_t bytes, Granted granted)
      ABSL_LOCKS_EXCLUDED(mu_);
  void GiveBack(Holder& holder, size_t bytes) ABSL_LOCKS_EXCLUDED(mu_);
  // Ends all waits of the holder.
  void Dismiss(Holder& holder) ABSL_LOCKS_EXCLUDED(mu_);

  // Whether another connection waits for what this one holds.
  bool HoldsUpOthers(const Holder& holder) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Tenant {
    size_t held_bytes = 0;
    std::multimap<size_t, Holder*> waiting;  // by what they hold, then by arrival
  };

  bool HasRoom(const Tenant& tenant, size_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Detach(Holder& holder) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Attach(Holder& holder) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Holder* NextInTurn() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Makes `change` to the holder, and grants what has room afterwards.
  template <typename Change>
  void Update(Holder& holder, Change change) ABSL_LOCKS_EXCLUDED(mu_);

  // Constant.
  const size_t max_bytes_;
  const std::function<void(int64_t)> count_;

  // Also guards the members of all holders.
  mutable Mutex mu_;
  size_t held_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  absl::node_hash_map<uint64_t, Tenant> tenants_ ABSL_GUARDED_BY(mu_);  // that hold or wait
  absl::flat_hash_set<uint64_t> waiting_tenants_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs
