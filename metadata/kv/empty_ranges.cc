#include "metadata/kv/empty_ranges.h"

#include <algorithm>
#include <utility>

namespace openefs::metadata {

std::optional<EmptyRanges::Range> EmptyRanges::Find(absl::string_view begin, absl::string_view end,
                                                    uint64_t sequence) {
  if (!has_any_.load(std::memory_order_relaxed)) return std::nullopt;
  const MutexLock lock(mu_);
  for (auto it = by_end_.upper_bound(begin); it != by_end_.end() && it->second.begin < end; ++it) {
    if (it->second.since > sequence) continue;
    it->second.used = ++uses_;
    return Range{it->second.begin, it->first};
  }
  return std::nullopt;
}

void EmptyRanges::Note(Range range, uint64_t sequence) {
  const MutexLock lock(mu_);
  if (sequence != latest_ || range.begin >= range.end) return;
  auto it = by_end_.lower_bound(range.begin);
  while (it != by_end_.end() && it->second.begin <= range.end) {
    range = {std::min(range.begin, it->second.begin), std::max(range.end, it->first)};
    it = by_end_.erase(it);
  }
  if (by_end_.size() >= kMaxRanges) {
    by_end_.erase(std::min_element(
        by_end_.begin(), by_end_.end(),
        [](const auto& a, const auto& b) { return a.second.used < b.second.used; }));
  }
  by_end_.emplace(std::move(range.end), Known{std::move(range.begin), sequence, ++uses_});
  has_any_ = true;
}

void EmptyRanges::BeforeWrite(const OrderedChanges& changes) {
  // The lock is taken for a few rows at a time, because readers on the network's threads need it.
  constexpr size_t kRowsPerLock = 256;
  {
    const MutexLock lock(mu_);
    latest_ = kWriting;
    if (by_end_.empty()) return;
  }
  for (size_t first = 0; first < changes.size(); first += kRowsPerLock) {
    const MutexLock lock(mu_);
    for (size_t i = first; i < std::min(first + kRowsPerLock, changes.size()); ++i) {
      const auto& [key, value] = *changes[i];
      if (!value.has_value()) continue;
      const auto it = by_end_.upper_bound(key);
      if (it == by_end_.end() || it->second.begin > key) continue;
      Known rest = std::move(it->second);
      by_end_.erase(it);
      if (rest.begin < key) by_end_.emplace(key, std::move(rest));
    }
  }
}

void EmptyRanges::AfterWrite(uint64_t sequence) {
  const MutexLock lock(mu_);
  latest_ = sequence;
}

}  // namespace openefs::metadata
