// When each client was last heard of: memory of a group's leader alone. A new leader grants every
// client one full lease, so nothing is lost with the old one's table.
#pragma once

#include <cstdint>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"

namespace openefs::metadata {

// A courteous server keeps what a silent client holds until somebody wants it, but no longer than a
// day: that is longer than any reboot.
inline constexpr int64_t kMaxCourtesyMs = 24LL * 60 * 60 * 1000;
// And for no more clients than this. Every entry that may push state aside lists them, which takes
// 2 KiB then, and each of its segments (kMaxSegmentsPerEntry) may push one of them aside.
inline constexpr size_t kMaxLapsedClients = 256;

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
  // It did something, or another reports that it did. Renews only clients that exist.
  void Renew(uint64_t client, int64_t now_ms);
  void Remove(uint64_t client);

  // Clients whose lease has run out, the longest silent first; at most kMaxLapsedClients.
  std::vector<uint64_t> Lapsed(int64_t now_ms) const;

  // Clients to expire although nobody wants what they hold.
  struct Overdue {
    // Silent for kMaxCourtesyMs, or more than kMaxLapsedClients in number. A client of a Max I/O
    // file system is overdue as soon as it has lapsed, because what it holds may be wanted in
    // another group.
    std::vector<uint64_t> silent;
    // Never did anything after they were made: there is nothing to be courteous about.
    std::vector<uint64_t> idle;
  };
  Overdue FindOverdue(int64_t now_ms, size_t max_silent, size_t max_idle) const;

  size_t size() const;

 private:
  struct Lease {
    uint64_t client = 0;
    int64_t heard_ms = 0;
    bool idle = false;
  };
  using Order = std::list<Lease>;  // the longest silent first

  const int64_t lease_ms_;
  const int64_t idle_ms_;

  mutable Mutex mu_;
  Order order_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<uint64_t, Order::iterator> leases_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
