#include "datastore/node/segment_set.h"

#include <algorithm>

#include "datastore/node/record.h"

namespace openefs::datastore {
namespace {

// After a segment with too much to move, only a smaller one can qualify, and those are rare.
constexpr int kMaxTooLarge = 64;

void Add(const SegmentTotals& from, SegmentTotals* to) {
  to->size += from.size;
  to->fragments += from.fragments;
  to->live_bytes += from.live_bytes;
  to->needed_tombstones += from.needed_tombstones;
}

void Subtract(const SegmentTotals& from, SegmentTotals* to) {
  to->size -= from.size;
  to->fragments -= from.fragments;
  to->live_bytes -= from.live_bytes;
  to->needed_tombstones -= from.needed_tombstones;
}

}  // namespace

bool SegmentSet::Has(uint64_t segment) const {
  MutexLock lock(mu_);
  return totals_.contains(segment);
}

SegmentTotals SegmentSet::Find(uint64_t segment) const {
  MutexLock lock(mu_);
  const auto it = totals_.find(segment);
  return it == totals_.end() ? SegmentTotals{} : it->second;
}

// A file that a crash kept from being removed returns without a size, and is removed first.
bool SegmentSet::Needs(const TombstoneKind& kind) const {
  return kind.killed != kind.segment && Find(kind.killed).size > 0;
}

std::vector<uint64_t> SegmentSet::Ids() const {
  MutexLock lock(mu_);
  std::vector<uint64_t> ids;
  ids.reserve(totals_.size());
  for (const auto& [id, totals] : totals_) ids.push_back(id);
  return ids;
}

uint64_t SegmentSet::Last() const {
  MutexLock lock(mu_);
  return totals_.empty() ? 0 : totals_.rbegin()->first;
}

std::optional<uint64_t> SegmentSet::Next(uint64_t segment) const {
  MutexLock lock(mu_);
  const auto it = totals_.upper_bound(segment);
  return it == totals_.end() ? std::nullopt : std::optional<uint64_t>(it->first);
}

void SegmentSet::Set(uint64_t segment, const SegmentTotals& totals) {
  MutexLock lock(mu_);
  SegmentTotals& stored = totals_[segment];
  Subtract(stored, &all_);
  emptiest_first_.erase(RankOf(segment, stored));
  stored = totals;
  Add(totals, &all_);
  emptiest_first_.insert(RankOf(segment, totals));
}

void SegmentSet::Remove(uint64_t segment) {
  MutexLock lock(mu_);
  const auto it = totals_.find(segment);
  if (it == totals_.end()) return;
  Subtract(it->second, &all_);
  emptiest_first_.erase(RankOf(segment, it->second));
  totals_.erase(it);
}

SegmentTotals SegmentSet::Totals() const {
  MutexLock lock(mu_);
  return all_;
}

SegmentSet::Rank SegmentSet::RankOf(uint64_t segment, const SegmentTotals& totals) {
  const auto size = static_cast<double>(std::max<uint64_t>(totals.size, 1));
  return {static_cast<double>(totals.NeededBytes()) / size, segment};
}

std::optional<uint64_t> SegmentSet::MostlyDead(uint64_t active, const Skip& skip,
                                               const Worth& worth) const {
  MutexLock lock(mu_);
  int too_large = 0;
  for (const auto& [share, id] : emptiest_first_) {
    const SegmentTotals& totals = totals_.at(id);
    if (skip(id, totals) || id >= active) continue;
    const uint64_t needed = totals.NeededBytes();
    const uint64_t dead = totals.size - std::min(totals.size, needed);
    if (needed > 0 && 100 * dead <= worth.dead_percent * totals.size) break;
    if (needed <= worth.max_moved) return id;
    if (++too_large == kMaxTooLarge) break;
  }
  return std::nullopt;
}

bool SegmentSet::IsMostlyDead(uint64_t id) const {
  const SegmentTotals totals = Find(id);
  return totals.size > 2 * totals.NeededBytes();
}

}  // namespace openefs::datastore
