#include "metadata/cache/versioned_rows.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/match.h"
#include "metadata/kv/changes.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

const VersionedRows::Version* VersionedRows::Row::At(uint64_t number) const {
  const Version* version = newest.load(std::memory_order_acquire);
  while (version != nullptr && version->number > number) version = version->older;
  return version;
}

VersionedRows::VersionedRows(size_t capacity) : buckets_(2 * std::bit_ceil(capacity)) {}

VersionedRows::Version& VersionedRows::Add(ChangedRow change, uint64_t number) {
  Version& version = versions_.emplace_back(std::move(change), number);
  const size_t hash = absl::HashOf(absl::string_view(version.first));
  if (Row* const row = FindRow(version.first, hash)) {
    Version* const older = row->newest.load(std::memory_order_relaxed);
    older->is_newest = false;
    version.older = older;
    row->newest.store(&version, std::memory_order_release);
  } else {
    AddRow(&version, hash);
  }
  return version;
}

void VersionedRows::AddRow(Version* first, size_t hash) {
  std::atomic<Row*>& bucket = buckets_[hash & (buckets_.size() - 1)];
  Row& row = rows_.emplace_back();
  row.key = first->first;
  row.hash = hash;
  row.newest.store(first, std::memory_order_relaxed);
  row.next_in_bucket = bucket.load(std::memory_order_relaxed);
  row.added_before = last_added_.load(std::memory_order_relaxed);
  if (row.key.size() >= kKeyPrefixBytes) {
    has_tag_[static_cast<uint8_t>(TagOf(row.key))].store(true, std::memory_order_relaxed);
  }
  bucket.store(&row, std::memory_order_release);
  last_added_.store(&row, std::memory_order_release);
}

VersionedRows::Row* VersionedRows::FindRow(absl::string_view key, size_t hash) const {
  Row* row = buckets_[hash & (buckets_.size() - 1)].load(std::memory_order_acquire);
  while (row != nullptr && (row->hash != hash || row->key != key)) row = row->next_in_bucket;
  return row;
}

const VersionedRows::Version* VersionedRows::Find(absl::string_view key, uint64_t number) const {
  const Row* const row = FindRow(key, absl::HashOf(key));
  return row == nullptr ? nullptr : row->At(number);
}

// Every OPEN scans for denials, and should not have to put other rows in order for that.
bool VersionedRows::MayHaveAny(absl::string_view begin, absl::string_view end) const {
  const bool is_of_one_tag =
      begin.size() >= kKeyPrefixBytes && absl::StartsWith(end, begin.substr(0, kKeyPrefixBytes));
  return !is_of_one_tag ||
         has_tag_[static_cast<uint8_t>(TagOf(begin))].load(std::memory_order_relaxed);
}

void VersionedRows::Order() const {
  const size_t known = ordered_.size();
  const Row* const last = last_added_.load(std::memory_order_acquire);
  for (const Row* row = last; row != last_ordered_; row = row->added_before)
    ordered_.push_back(row);
  last_ordered_ = last;
  SortTail(ordered_, known, [](const Row* a, const Row* b) { return a->key < b->key; });
}

OrderedChanges VersionedRows::Within(absl::string_view begin, absl::string_view end,
                                     uint64_t number) const {
  OrderedChanges within;
  if (!MayHaveAny(begin, end)) return within;
  MutexLock lock(order_mu_);
  Order();
  auto row = std::ranges::lower_bound(ordered_, begin, {}, &Row::key);
  for (; row != ordered_.end() && (*row)->key < end; ++row) {
    if (const Version* const version = (*row)->At(number)) within.push_back(version);
  }
  return within;
}

OrderedChanges VersionedRows::All(uint64_t number) const {
  OrderedChanges all;
  MutexLock lock(order_mu_);
  Order();
  all.reserve(ordered_.size());
  for (const Row* row : ordered_) {
    if (const Version* const version = row->At(number)) all.push_back(version);
  }
  return all;
}

}  // namespace openefs::metadata
