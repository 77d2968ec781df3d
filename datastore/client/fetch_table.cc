#include "datastore/client/fetch_table.h"

#include <algorithm>
#include <utility>

namespace openefs::datastore {

uint32_t FetchTable::BytesFrom(const Fetch& fetch, uint32_t offset) {
  if (offset < fetch.offset || offset - fetch.offset >= fetch.length) return 0;
  return fetch.length - (offset - fetch.offset);
}

FetchTable::Fetch* FetchTable::FindContaining(const BlobRange& range) {
  const auto of_blob = fetches_.find(range.id);
  if (of_blob == fetches_.end()) return nullptr;
  const auto found = std::ranges::find_if(of_blob->second, [&range](const Fetch& fetch) {
    return BytesFrom(fetch, range.offset) >= range.length;
  });
  return found == of_blob->second.end() ? nullptr : &*found;
}

bool FetchTable::JoinOrBegin(Waiter waiter) {
  const MutexLock lock(mu_);
  Fetch* fetch = FindContaining(waiter.range);
  const bool begins = fetch == nullptr;
  if (begins) {
    const BlobRange& range = waiter.range;
    fetch = &fetches_[range.id].emplace_back(Fetch{range.offset, range.length});
  }
  fetch->waiters.push_back(std::move(waiter));
  return begins;
}

bool FetchTable::BeginAhead(const BlobRange& range, size_t max_ahead_bytes) {
  const MutexLock lock(mu_);
  if (ahead_bytes_ + range.length > max_ahead_bytes || FindContaining(range) != nullptr)
    return false;
  fetches_[range.id].push_back({range.offset, range.length, /*is_ahead=*/true});
  ahead_bytes_ += range.length;
  return true;
}

std::vector<FetchTable::Waiter> FetchTable::End(const BlobRange& range) {
  const MutexLock lock(mu_);
  std::vector<Fetch>& of_blob = fetches_.at(range.id);
  const auto fetch = std::ranges::find_if(of_blob, [&range](const Fetch& each) {
    return each.offset == range.offset && each.length == range.length;
  });
  std::vector<Waiter> waiters = std::move(fetch->waiters);
  if (fetch->is_ahead) ahead_bytes_ -= range.length;
  of_blob.erase(fetch);
  if (of_blob.empty()) fetches_.erase(range.id);
  return waiters;
}

uint32_t FetchTable::ComingFrom(const BlobId& blob, uint32_t offset) const {
  const MutexLock lock(mu_);
  const auto of_blob = fetches_.find(blob);
  if (of_blob == fetches_.end()) return 0;
  uint32_t most = 0;
  for (const Fetch& fetch : of_blob->second) most = std::max(most, BytesFrom(fetch, offset));
  return most;
}

}  // namespace openefs::datastore
