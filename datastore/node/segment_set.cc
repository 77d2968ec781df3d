#include "datastore/node/segment_set.h"

#include <algorithm>

#include "datastore/node/record.h"

namespace openefs::datastore {
namespace {

void Add(const SegmentTotals& from, SegmentTotals* to) {
  to->size += from.size;
  to->fragments += from.fragments;
  to->live_bytes += from.live_bytes;
}

void Subtract(const SegmentTotals& from, SegmentTotals* to) {
  to->size -= from.size;
  to->fragments -= from.fragments;
  to->live_bytes -= from.live_bytes;
}

}  // namespace

bool SegmentSet::Has(uint64_t segment) const {
  MutexLock lock(mu_);
  return states_.contains(segment);
}

SegmentTotals SegmentSet::Find(uint64_t segment) const {
  MutexLock lock(mu_);
  const auto it = states_.find(segment);
  return it == states_.end() ? SegmentTotals{} : it->second.totals;
}

uint64_t SegmentSet::CountTombstones(const TombstoneKind& kind) const {
  MutexLock lock(mu_);
  const auto segment = states_.find(kind.segment);
  if (segment == states_.end()) return 0;
  const auto count = segment->second.tombstones.find(kind.killed);
  return count == segment->second.tombstones.end() ? 0 : count->second;
}

std::vector<uint64_t> SegmentSet::Ids() const {
  MutexLock lock(mu_);
  std::vector<uint64_t> ids;
  ids.reserve(states_.size());
  for (const auto& [id, state] : states_) ids.push_back(id);
  return ids;
}

std::optional<uint64_t> SegmentSet::Next(uint64_t segment) const {
  MutexLock lock(mu_);
  const auto it = states_.upper_bound(segment);
  return it == states_.end() ? std::nullopt : std::optional<uint64_t>(it->first);
}

void SegmentSet::Set(uint64_t segment, const SegmentTotals& totals) {
  MutexLock lock(mu_);
  State& state = states_[segment];
  Subtract(state.totals, &all_);
  state.totals = totals;
  Add(totals, &all_);
}

void SegmentSet::SetTombstones(const TombstoneKind& kind, uint64_t count) {
  MutexLock lock(mu_);
  std::map<uint64_t, uint64_t>& tombstones = states_[kind.segment].tombstones;
  if (count == 0) {
    tombstones.erase(kind.killed);
  } else {
    tombstones[kind.killed] = count;
  }
}

void SegmentSet::Remove(uint64_t segment) {
  MutexLock lock(mu_);
  const auto it = states_.find(segment);
  if (it == states_.end()) return;
  Subtract(it->second.totals, &all_);
  states_.erase(it);
}

SegmentTotals SegmentSet::Totals() const {
  MutexLock lock(mu_);
  return all_;
}

uint64_t SegmentSet::NeededBytes(uint64_t id, const State& state) const {
  uint64_t needed = state.totals.live_bytes;
  for (const auto& [killed, count] : state.tombstones) {
    if (killed != id && states_.contains(killed)) needed += count * kTombstoneBytes;
  }
  return needed;
}

std::optional<uint64_t> SegmentSet::MostlyDead(uint64_t active, const Skip& skip,
                                               const Worth& worth) const {
  MutexLock lock(mu_);
  std::optional<uint64_t> best;
  uint64_t best_dead = 0;
  for (const auto& [id, state] : states_) {
    if (id >= active) break;
    const uint64_t size = state.totals.size;
    const uint64_t needed = NeededBytes(id, state);
    const uint64_t dead = size - std::min(size, needed);
    const bool worth_it =
        needed == 0 || (100 * dead > worth.dead_percent * size && needed <= worth.max_moved);
    if (worth_it && (!best || dead > best_dead) && !skip(id, state.totals)) {
      best = id;
      best_dead = dead;
    }
  }
  return best;
}

bool SegmentSet::IsMostlyDead(uint64_t id) const {
  MutexLock lock(mu_);
  const State& state = states_.at(id);
  return state.totals.size > 2 * NeededBytes(id, state);
}

}  // namespace openefs::datastore
