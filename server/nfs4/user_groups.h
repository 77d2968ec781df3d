// The groups of one account's users who are in more than an NFS request carries.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "proto/common.pb.h"

namespace openefs::nfs4 {

// Any thread.
class UserGroups {
 public:
  // Without `gids`, the user is removed.
  void Set(uint32_t uid, std::vector<uint32_t> gids) ABSL_LOCKS_EXCLUDED(mu_);

  // Adds the user's groups if the client may have cut its list short. Root gets none, and nobody
  // gets group 0.
  void AddTo(pb::Credentials& who) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  mutable Mutex mu_;
  absl::flat_hash_map<uint32_t, std::vector<uint32_t>> gids_ ABSL_GUARDED_BY(mu_);  // ascending
};

}  // namespace openefs::nfs4
