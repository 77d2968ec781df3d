// Hosts that give the same name as NFS clients (co_ownerid). To the protocol they are one client
// that restarts again and again, so each ends the other's sessions and takes its opens and locks.
// That is for people to mend: it is told in the log, as a metric and by `openefs cluster status`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "proto/cluster.pb.h"

namespace openefs::nfs4 {

// Any thread.
class NameClashes {
 public:
  // More names than these are not told of at once.
  static constexpr size_t kMaxNames = 16;
  // Two hosts meet every few seconds; one line an hour and a name is enough.
  static constexpr int64_t kLineEveryMs = 3'600'000;
  // Who has not met again for so long has been mended, or is switched off.
  static constexpr int64_t kForgetMs = 900'000;

  explicit NameClashes(const Clock* clock) : clock_(clock) {}

  // `clash.owner` begins with `scope_bytes` of its export, and goes on as the client gave it.
  void Note(pb::NameClash clash, size_t scope_bytes = 0);
  // Adds the latest to `front_end`.
  void Tell(pb::FrontEnd* front_end) const;

 private:
  struct Known {
    pb::NameClash clash;
    int64_t noted_ms = 0;
    int64_t logged_ms = 0;
  };

  Known* Find(const std::string& owner, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Clock* const clock_;
  mutable Mutex mu_;
  std::vector<Known> known_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
