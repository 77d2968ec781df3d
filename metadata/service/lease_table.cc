#include "metadata/service/lease_table.h"

#include <algorithm>
#include <utility>

#include "common/shards.h"

namespace openefs::metadata {

void LeaseTable::Clear() {
  MutexLock lock(mu_);
  order_.clear();
  leases_.clear();
}

void LeaseTable::Grant(uint64_t client, int64_t now_ms) {
  MutexLock lock(mu_);
  auto [it, added] = leases_.try_emplace(client);
  if (added) {
    it->second = order_.insert(order_.end(), {client, now_ms, true});
    return;
  }
  it->second->heard_ms = now_ms;
  order_.splice(order_.end(), order_, it->second);
}

void LeaseTable::Renew(uint64_t client, int64_t now_ms) {
  MutexLock lock(mu_);
  auto it = leases_.find(client);
  if (it == leases_.end()) return;
  it->second->heard_ms = now_ms;
  it->second->idle = false;
  order_.splice(order_.end(), order_, it->second);
}

void LeaseTable::Remove(uint64_t client) {
  MutexLock lock(mu_);
  auto it = leases_.find(client);
  if (it == leases_.end()) return;
  order_.erase(it->second);
  leases_.erase(it);
}

std::vector<uint64_t> LeaseTable::Lapsed(int64_t now_ms) const {
  MutexLock lock(mu_);
  std::vector<uint64_t> lapsed;
  for (const Lease& lease : order_) {
    if (now_ms - lease.heard_ms <= lease_ms_ || lapsed.size() == kMaxLapsedClients) break;
    lapsed.push_back(lease.client);
  }
  return lapsed;
}

LeaseTable::Overdue LeaseTable::FindOverdue(int64_t now_ms, size_t max_silent,
                                            size_t max_idle) const {
  MutexLock lock(mu_);
  Overdue overdue;
  std::vector<uint64_t> courteous;  // of those that did something
  size_t silent = 0;                // of these
  for (const Lease& lease : order_) {
    const bool enough = courteous.size() >= kMaxLapsedClients + max_silent;
    if (now_ms - lease.heard_ms <= idle_ms_ || enough || overdue.idle.size() == max_idle) break;
    if (lease.idle) {
      overdue.idle.push_back(lease.client);
      continue;
    }
    if (now_ms - lease.heard_ms <= lease_ms_) continue;
    if (IsShardedClient(lease.client)) {
      overdue.silent.push_back(lease.client);
      if (overdue.silent.size() >= max_silent) return overdue;
      continue;
    }
    courteous.push_back(lease.client);
    if (now_ms - lease.heard_ms > kMaxCourtesyMs) ++silent;
  }
  const size_t too_many =
      courteous.size() > kMaxLapsedClients ? courteous.size() - kMaxLapsedClients : 0;
  courteous.resize(std::min(std::max(too_many, silent), max_silent - overdue.silent.size()));
  overdue.silent.insert(overdue.silent.end(), courteous.begin(), courteous.end());
  return overdue;
}

size_t LeaseTable::size() const {
  MutexLock lock(mu_);
  return leases_.size();
}

}  // namespace openefs::metadata
