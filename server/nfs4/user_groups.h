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

  // These change with the memberships of the table, or of one group. They are the same in every
  // front-end, and 0 without members.
  uint64_t Digest() const ABSL_LOCKS_EXCLUDED(mu_);
  uint64_t DigestOf(uint32_t gid) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // Adds the memberships to the digests, or takes them out again.
  void Toggle(uint32_t uid, const std::vector<uint32_t>& gids) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  absl::flat_hash_map<uint32_t, std::vector<uint32_t>> gids_ ABSL_GUARDED_BY(mu_);  // ascending
  absl::flat_hash_map<uint32_t, uint64_t> digests_ ABSL_GUARDED_BY(mu_);            // by gid
  uint64_t digest_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::nfs4
