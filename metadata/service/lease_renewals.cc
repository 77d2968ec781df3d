#include "metadata/service/lease_renewals.h"

namespace openefs::metadata {
namespace {

// The holder's clock may be 5% slow, and the leader's 5% fast.
int64_t ExpiryMs(uint32_t lease_ms) { return int64_t{lease_ms} + lease_ms / 8; }

}  // namespace

void LeaseRenewals::Reset(uint64_t term) {
  MutexLock lock(mu_);
  term_ = term;
  has_changed_ = true;
  has_listed_ = false;
  renewals_.clear();
}

void LeaseRenewals::NoteChange() {
  MutexLock lock(mu_);
  has_changed_ = true;
}

bool LeaseRenewals::TakeChange() {
  MutexLock lock(mu_);
  return std::exchange(has_changed_, false);
}

void LeaseRenewals::SetHolders(const std::vector<Holder>& holders, int64_t now_ms) {
  MutexLock lock(mu_);
  if (!std::exchange(has_listed_, true) && faults_.Injects(PlantedBug::kSuccessorExpiresAtOnce))
    now_ms -= ExpiryMs(lease_ms_);
  std::map<Holder, Renewal> renewals;
  for (const Holder& holder : holders) {
    const auto known = renewals_.find(holder);
    renewals[holder] = known == renewals_.end() ? Renewal{.renewed_ms = now_ms} : known->second;
  }
  renewals_.swap(renewals);
}

bool LeaseRenewals::Renew(const Holder& holder, int64_t now_ms) {
  MutexLock lock(mu_);
  const auto [found, is_new] = renewals_.try_emplace(holder);
  has_changed_ |= is_new;  // it may have no row
  Renewal& renewal = found->second;
  if (renewal.is_expiring) return faults_.Injects(PlantedBug::kRenewWhileExpiring);
  if (renewal.is_overdue) return false;
  renewal.renewed_ms = is_new ? now_ms : std::max(renewal.renewed_ms, now_ms);
  return true;
}

void LeaseRenewals::SetOverdue(const Holder& holder, bool is_overdue) {
  MutexLock lock(mu_);
  const auto found = renewals_.find(holder);
  if (found != renewals_.end()) found->second.is_overdue = is_overdue;
}

std::vector<pb::ExpireLeases> LeaseRenewals::TakeExpired(int64_t now_ms) {
  std::vector<pb::ExpireLeases> expired;
  MutexLock lock(mu_);
  for (auto& [holder, renewal] : renewals_) {
    if (now_ms - renewal.renewed_ms < ExpiryMs(lease_ms_)) continue;
    renewal.is_expiring = true;
    renewal.renewed_ms = now_ms;
    pb::ExpireLeases& expiry = expired.emplace_back();
    expiry.set_fs_id(holder.first);
    expiry.set_holder(holder.second);
    expiry.set_term(term_);
  }
  return expired;
}

}  // namespace openefs::metadata
