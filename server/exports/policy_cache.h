// Policies that were read once: every connection is decided by them, again and again.
#pragma once

#include <string>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "common/policy/policy.h"

namespace openefs::nfs4 {

// Any thread.
class PolicyCache {
 public:
  explicit PolicyCache(policy::Kind kind) : kind_(kind) {}

  // Empty: the policy that holds where nobody has put one. One that cannot be read denies
  // everything.
  policy::Policy Get(const std::string& document);

 private:
  // Together at most 20 MB of text. One more, and all are read again.
  static constexpr size_t kMaxPolicies = 1'000;

  const policy::Kind kind_;
  Mutex mu_;
  absl::flat_hash_map<std::string, policy::Policy> policies_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
