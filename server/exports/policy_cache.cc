#include "server/exports/policy_cache.h"

namespace openefs::nfs4 {

policy::Policy PolicyCache::Get(const std::string& document) {
  if (document.empty()) return policy::Policy::Default(kind_);
  MutexLock lock(mu_);
  const auto known = policies_.find(document);
  if (known != policies_.end()) return known->second;
  if (policies_.size() >= kMaxPolicies) policies_.clear();
  return policies_[document] = policy::Policy::Load(kind_, document);
}

}  // namespace openefs::nfs4
