#include "metadata/service/lease_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/shards.h"

namespace openefs::metadata {

void LeaseTable::Clear() {
  MutexLock lock(mu_);
  order_.clear();
  leases_.clear();
  front_ends_.clear();
}

void LeaseTable::Grant(uint64_t client, int64_t now_ms) {
  MutexLock lock(mu_);
  auto [it, added] = leases_.try_emplace(client);
  if (added) {
    it->second = order_.insert(order_.end(), {client, now_ms, true});
    return;
  }
  Restart(it->second, now_ms);
}

void LeaseTable::Renew(uint64_t client, int64_t now_ms, uint64_t front_end) {
  MutexLock lock(mu_);
  auto it = leases_.find(client);
  if (it == leases_.end()) return;
  Hear(front_end, now_ms);
  if (front_end != 0) it->second->front_end = front_end;
  it->second->idle = false;
  Restart(it->second, now_ms);
}

void LeaseTable::HearFrontEnd(uint64_t front_end, int64_t now_ms) {
  MutexLock lock(mu_);
  Hear(front_end, now_ms);
}

void LeaseTable::Hear(uint64_t id, int64_t now_ms) {
  if (id == 0 || (front_ends_.size() >= kMaxLeaseFrontEnds && !front_ends_.contains(id))) return;
  FrontEnd& front_end = front_ends_.try_emplace(id, FrontEnd{.heard_ms = now_ms}).first->second;
  if (IsSilent(front_end, now_ms)) front_end.returned_ms = now_ms;
  front_end.heard_ms = now_ms;
}

void LeaseTable::Restart(Order::iterator lease, int64_t now_ms) {
  lease->heard_ms = now_ms;
  lease->judged = false;
  lease->extended_ms = 0;
  order_.splice(order_.end(), order_, lease);
}

// A lease is judged once, so a front-end that falls silent later revives no lapsed client.
bool LeaseTable::Extend(Order::iterator lease, int64_t now_ms) {
  if (now_ms - lease->heard_ms <= lease_ms_ || std::exchange(lease->judged, true)) return false;
  const auto found = front_ends_.find(lease->front_end);
  if (found == front_ends_.end()) return false;
  const FrontEnd& front_end = found->second;
  if (!IsSilent(front_end, now_ms) && front_end.returned_ms <= lease->heard_ms) return false;
  lease->extended_ms = now_ms - lease->heard_ms;
  lease->heard_ms = now_ms;
  order_.splice(order_.end(), order_, lease);
  return true;
}

LeaseTable::Order::iterator LeaseTable::SkipExtended(Order::iterator lease, int64_t now_ms) {
  while (lease != order_.end()) {
    const auto next = std::next(lease);
    if (!Extend(lease, now_ms)) break;
    lease = next;
  }
  return lease;
}

void LeaseTable::Remove(uint64_t client) {
  MutexLock lock(mu_);
  auto it = leases_.find(client);
  if (it == leases_.end()) return;
  order_.erase(it->second);
  leases_.erase(it);
}

std::vector<uint64_t> LeaseTable::Lapsed(int64_t now_ms) {
  MutexLock lock(mu_);
  std::vector<uint64_t> lapsed;
  for (auto it = SkipExtended(order_.begin(), now_ms); it != order_.end();
       it = SkipExtended(std::next(it), now_ms)) {
    const Lease& lease = *it;
    if (now_ms - lease.heard_ms <= lease_ms_ || lapsed.size() == kMaxLapsedClients) break;
    lapsed.push_back(lease.client);
  }
  return lapsed;
}

LeaseTable::Overdue LeaseTable::FindOverdue(int64_t now_ms, size_t max_silent, size_t max_idle) {
  MutexLock lock(mu_);
  // By now the leases behind such a front-end have had their extension.
  absl::erase_if(front_ends_, [oldest_ms = now_ms - 2 * lease_ms_](const auto& each) {
    return each.second.heard_ms < oldest_ms;
  });
  Overdue overdue;
  std::vector<uint64_t> courteous;  // of those that did something
  size_t silent = 0;                // of these
  for (auto it = SkipExtended(order_.begin(), now_ms); it != order_.end();
       it = SkipExtended(std::next(it), now_ms)) {
    const Lease& lease = *it;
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

void LeaseTable::Describe(int64_t now_ms, pb::Holder* holder) {
  MutexLock lock(mu_);
  const auto found = leases_.find(holder->client_id());
  if (found == leases_.end()) return;  // the reply that creates the client is still on its way
  Extend(found->second, now_ms);
  const Lease& lease = *found->second;
  holder->set_silent_ms(std::max<int64_t>(0, now_ms - lease.heard_ms + lease.extended_ms));
  if (now_ms - lease.heard_ms > lease_ms_) {
    holder->set_lease(pb::Holder::EXPIRED);
  } else if (lease.extended_ms != 0) {
    holder->set_lease(pb::Holder::EXTENDED);
  }
}

size_t LeaseTable::size() const {
  MutexLock lock(mu_);
  return leases_.size();
}

}  // namespace openefs::metadata
