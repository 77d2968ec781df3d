// How much of each segment of a data node is alive. The index holds the same (StoreChanges writes
// both), so that a start reads it and counts nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "common/mutex.h"
#include "datastore/node/index.h"

namespace openefs::datastore {

// Any thread; changes come from one thread at a time.
class SegmentSet {
 public:
  bool Has(uint64_t segment) const;
  SegmentTotals Find(uint64_t segment) const;  // zeros: there is none
  uint64_t CountTombstones(const TombstoneKind& kind) const;
  std::vector<uint64_t> Ids() const;
  // The first one after `segment`.
  std::optional<uint64_t> Next(uint64_t segment) const;

  void Set(uint64_t segment, const SegmentTotals& totals);  // adds it if it is not there
  void SetTombstones(const TombstoneKind& kind, uint64_t count);
  void Remove(uint64_t segment);

  // Of all segments.
  SegmentTotals Totals() const;

  // Which segments are worth being emptied.
  struct Worth {
    uint64_t dead_percent = 50;       // more than this much of it is dead
    uint64_t max_moved = UINT64_MAX;  // bytes that would have to be written again
  };
  using Skip = std::function<bool(uint64_t segment, const SegmentTotals&)>;
  // The segment before `active` with the most dead bytes, if any is worth it and not to be skipped.
  // A tombstone must outlive the segment it kills in, and counts as alive while another one is
  // that.
  std::optional<uint64_t> MostlyDead(uint64_t active, const Skip& skip, const Worth& worth) const;
  // Whether more than half of one segment is dead.
  bool IsMostlyDead(uint64_t id) const;

 private:
  struct State {
    SegmentTotals totals;
    std::map<uint64_t, uint64_t> tombstones;  // by the segment they kill in: how many
  };
  uint64_t NeededBytes(uint64_t id, const State& state) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  std::map<uint64_t, State> states_ ABSL_GUARDED_BY(mu_);
  SegmentTotals all_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::datastore
