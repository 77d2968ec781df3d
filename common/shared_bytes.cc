#include "common/shared_bytes.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace openefs {

bool SharedBytes::HasRoom(const Tenant& tenant, size_t bytes) const {
  if (tenant.held_bytes == 0) return held_bytes_ < max_bytes_ + max_bytes_ / 4;
  const size_t free_bytes = max_bytes_ - std::min(max_bytes_, held_bytes_ + bytes);
  return tenant.held_bytes + bytes <= 2 * free_bytes;
}

// A holder is changed only between Detach and Attach, which keep the sums and the order of waiters.
void SharedBytes::Detach(Holder& holder) {
  if (holder.held_bytes_ == 0 && holder.waiters_.empty()) return;
  const auto found = tenants_.find(holder.tenant_);
  Tenant& tenant = found->second;
  tenant.held_bytes -= holder.held_bytes_;
  held_bytes_ -= holder.held_bytes_;
  if (!holder.waiters_.empty()) tenant.waiting.erase(holder.place_);
  if (!tenant.waiting.empty()) return;
  waiting_tenants_.erase(holder.tenant_);
  if (tenant.held_bytes == 0) tenants_.erase(found);
}

void SharedBytes::Attach(Holder& holder) {
  if (holder.held_bytes_ == 0 && holder.waiters_.empty()) return;
  Tenant& tenant = tenants_[holder.tenant_];
  tenant.held_bytes += holder.held_bytes_;
  held_bytes_ += holder.held_bytes_;
  if (holder.waiters_.empty()) return;
  holder.place_ = tenant.waiting.emplace(holder.held_bytes_, &holder);
  waiting_tenants_.insert(holder.tenant_);
}

SharedBytes::Holder* SharedBytes::NextInTurn() {
  const Tenant* least = nullptr;
  for (const uint64_t id : waiting_tenants_) {
    const Tenant& tenant = tenants_.at(id);
    if (least == nullptr || tenant.held_bytes < least->held_bytes) least = &tenant;
  }
  if (least == nullptr) return nullptr;
  Holder* const holder = least->waiting.begin()->second;
  return HasRoom(*least, holder->waiters_.front().bytes) ? holder : nullptr;
}

template <typename Change>
void SharedBytes::Update(Holder& holder, Change change) {
  std::vector<Granted> granted;
  {
    MutexLock lock(mu_);
    const auto before = static_cast<int64_t>(held_bytes_);
    Detach(holder);
    change();
    Attach(holder);
    while (Holder* const next = NextInTurn()) {
      Detach(*next);
      next->held_bytes_ += next->waiters_.front().bytes;
      granted.push_back(std::move(next->waiters_.front().granted));
      next->waiters_.pop_front();
      Attach(*next);
    }
    count_(static_cast<int64_t>(held_bytes_) - before);
  }
  for (Granted& each : granted) each(true);
}

bool SharedBytes::TryTake(Holder& holder, uint64_t tenant, size_t bytes) {
  MutexLock lock(mu_);
  const Tenant newcomer;
  const auto found = tenants_.find(tenant);
  const Tenant& present = found == tenants_.end() ? newcomer : found->second;
  if (!holder.waiters_.empty() || !present.waiting.empty() || !HasRoom(present, bytes)) {
    return false;
  }
  Detach(holder);
  holder.tenant_ = tenant;
  holder.held_bytes_ += bytes;
  Attach(holder);
  count_(static_cast<int64_t>(bytes));
  return true;
}

void SharedBytes::Take(Holder& holder, uint64_t tenant, size_t bytes, Granted granted) {
  Update(holder, [&] {
    holder.tenant_ = tenant;
    holder.waiters_.push_back({bytes, std::move(granted)});
  });
}

void SharedBytes::GiveBack(Holder& holder, size_t bytes) {
  if (bytes == 0) return;
  Update(holder, [&] {
    OPENEFS_CHECK(bytes <= holder.held_bytes_);
    holder.held_bytes_ -= bytes;
  });
}

void SharedBytes::Dismiss(Holder& holder) {
  std::list<Holder::Waiter> dismissed;
  Update(holder, [&] { dismissed.swap(holder.waiters_); });
  for (Holder::Waiter& waiter : dismissed) waiter.granted(false);
}

// Tenants that wait at their own threshold gain little from another tenant's bytes.
bool SharedBytes::HoldsUpOthers(const Holder& holder) const {
  MutexLock lock(mu_);
  if (holder.held_bytes_ == 0 || waiting_tenants_.empty()) return false;
  const size_t itself = holder.waiters_.empty() ? 0 : 1;
  return held_bytes_ >= max_bytes_ || tenants_.at(holder.tenant_).waiting.size() > itself;
}

}  // namespace openefs
