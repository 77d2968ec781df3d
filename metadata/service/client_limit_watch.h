// How near a group is to its limits on clients and on what they hold (metadata/state/limits.h), for
// status and the log. It scans no table. A client or file approaches its limit by changes of one
// row, so every replica remembers the rows that it has seen nearly full.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/kv/transaction.h"
#include "proto/common.pb.h"

namespace openefs::metadata {

// Any thread.
class ClientLimitWatch {
 public:
  explicit ClientLimitWatch(GroupId group) : group_(group) {}

  // Sees every change of the group's rows.
  void Notice(const Changes& changes);
  // On the leader. Brings uses() up to date, and logs the limits that are near.
  void Look(const Transaction& state, int64_t now_ms);

  // The limits of the group, and of each other limit the fullest use, if that is above a half.
  std::vector<pb::LimitUse> uses() const;

 private:
  void LogIfNear(const pb::LimitUse& use, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const GroupId group_;

  mutable Mutex mu_;
  std::set<std::string> full_rows_ ABSL_GUARDED_BY(mu_);  // their keys
  std::vector<pb::LimitUse> uses_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, int64_t> quiet_until_ms_ ABSL_GUARDED_BY(mu_);  // by event and limit
};

}  // namespace openefs::metadata
