// When each client was last heard of: memory of a group's leader alone. A new leader grants every
// client one full lease, so nothing is lost with the old one's table.
//
// A client behind a paused front-end cannot be heard. So a lease is extended once, by its length,
// if the front-end that renewed it last has been silent itself since then.
#pragma once

#include <cstdint>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "proto/holders.pb.h"

namespace openefs::metadata {

// A courteous server keeps what a silent client holds until somebody wants it, but no longer than a
// day: that is longer than any reboot.
inline constexpr int64_t kMaxCourtesyMs = 24LL * 60 * 60 * 1000;
// And for no more clients than this. Every entry that may push state aside lists them, which takes
// 2 KiB then, and each of its segments (kMaxSegmentsPerEntry) may push one of them aside.
inline constexpr size_t kMaxLapsedClients = 256;
// Four times what a cluster may have. Leases behind further front-ends are not extended.
inline constexpr size_t kMaxLeaseFrontEnds = 4'000;

// Times are a monotonic clock's milliseconds. Any thread.
class LeaseTable {
 public:
  // A client without a session is overdue after `idle_ms`, others have lapsed after `lease_ms`,
  // which is not less.
  LeaseTable(int64_t lease_ms, int64_t idle_ms) : lease_ms_(lease_ms), idle_ms_(idle_ms) {}

  // A term begins.
  void Clear();

  // A client was made, or was made before and has said its name again. Until it is renewed it holds
  // nothing: it has no session.
  void Grant(uint64_t client, int64_t now_ms);
  // It did something, or another reports that it did. Renews only clients that exist. Without
  // a `front_end`, the client stays behind the one that it had.
  void Renew(uint64_t client, int64_t now_ms, uint64_t front_end = 0);
  // A front-end has reported, perhaps no client.
  void HearFrontEnd(uint64_t front_end, int64_t now_ms);
  void Remove(uint64_t client);

  // Clients whose lease has run out, the longest silent first; at most kMaxLapsedClients.
  std::vector<uint64_t> Lapsed(int64_t now_ms);

  // Clients to expire although nobody wants what they hold.
  struct Overdue {
    // Silent for kMaxCourtesyMs, or more than kMaxLapsedClients in number. A client of a Max I/O
    // file system is overdue as soon as it has lapsed, because what it holds may be wanted in
    // another group.
    std::vector<uint64_t> silent;
    // Never did anything after they were made: there is nothing to be courteous about.
    std::vector<uint64_t> idle;
  };
  Overdue FindOverdue(int64_t now_ms, size_t max_silent, size_t max_idle);

  // Adds the state of its lease, for operators.
  void Describe(int64_t now_ms, pb::Holder* holder);

  size_t size() const;

 private:
  struct Lease {
    uint64_t client = 0;
    int64_t heard_ms = 0;  // or when it was extended
    bool idle = false;
    uint64_t front_end = 0;
    bool judged = false;      // it has ended once since it was renewed
    int64_t extended_ms = 0;  // the client's silence before `heard_ms`
  };
  using Order = std::list<Lease>;  // the longest silent first

  struct FrontEnd {
    int64_t heard_ms = 0;
    int64_t returned_ms = INT64_MIN;  // when its last silence ended
  };

  // Front-ends report six times in a lease, so this is three missed reports.
  bool IsSilent(const FrontEnd& front_end, int64_t now_ms) const {
    return now_ms - front_end.heard_ms > idle_ms_ / 2;
  }
  void Hear(uint64_t id, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Restart(Order::iterator lease, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // True: the lease had ended, and has moved to the back with its extension.
  bool Extend(Order::iterator lease, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The first lease from `lease` on that keeps its place.
  Order::iterator SkipExtended(Order::iterator lease, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const int64_t lease_ms_;
  const int64_t idle_ms_;

  mutable Mutex mu_;
  Order order_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<uint64_t, Order::iterator> leases_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<uint64_t, FrontEnd> front_ends_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
