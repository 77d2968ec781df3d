// When the leader last renewed the inode leases of each holder. It is in memory only: a new leader
// counts from its election, which is later than any renewal by its predecessors.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "common/fault_injection.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "proto/inode_lease.pb.h"

namespace openefs::metadata {

// Any thread.
class LeaseRenewals {
 public:
  using Holder = std::pair<FileSystemId, uint64_t>;

  LeaseRenewals(uint32_t lease_ms, FaultHook faults) : lease_ms_(lease_ms), faults_(faults) {}

  uint32_t lease_ms() const { return lease_ms_; }

  // This replica leads `term`, and has applied all earlier entries.
  void Reset(uint64_t term);

  // The rows of holders have changed. TakeChange says so once, and SetHolders has to follow.
  void NoteChange();
  bool TakeChange();
  void SetHolders(const std::vector<Holder>& holders, int64_t now_ms);

  // True: the holder will not be expired within a lease from now, unless that has happened already.
  // So its row has to be read after this call.
  bool Renew(const Holder& holder, int64_t now_ms);
  // A holder that ignores a recall is not renewed, however often it asks.
  void SetOverdue(const Holder& holder, bool is_overdue);

  // The holders whose leases have run out. They are never renewed again in this term, and are named
  // once a lease until their rows are gone.
  std::vector<pb::ExpireLeases> TakeExpired(int64_t now_ms);

 private:
  struct Renewal {
    int64_t renewed_ms = 0;  // or when its expiry was last proposed
    bool is_overdue = false;
    bool is_expiring = false;
  };

  const uint32_t lease_ms_;
  const FaultHook faults_;

  Mutex mu_;
  uint64_t term_ ABSL_GUARDED_BY(mu_) = 0;
  bool has_changed_ ABSL_GUARDED_BY(mu_) = false;
  bool has_listed_ ABSL_GUARDED_BY(mu_) = false;  // in this term
  std::map<Holder, Renewal> renewals_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
