// How much of each segment of a data node is alive. The index holds the same (StoreChanges writes
// both), so that a start reads it and counts nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "common/mutex.h"
#include "datastore/node/index.h"

namespace openefs::datastore {

// Any thread; changes come from one thread at a time. Writes and heartbeats need the lock, so no
// call but Ids visits all segments.
class SegmentSet {
 public:
  bool Has(uint64_t segment) const;
  SegmentTotals Find(uint64_t segment) const;  // zeros: there is none
  // A tombstone must outlive the segment that it kills in, unless both go together.
  bool Needs(const TombstoneKind& kind) const;
  std::vector<uint64_t> Ids() const;
  uint64_t Last() const;  // 0: there is none
  // The first one after `segment`.
  std::optional<uint64_t> Next(uint64_t segment) const;

  void Set(uint64_t segment, const SegmentTotals& totals);  // adds it if it is not there
  void Remove(uint64_t segment);

  // Of all segments.
  SegmentTotals Totals() const;

  // Which segments are worth being emptied.
  struct Worth {
    uint64_t dead_percent = 50;       // more than this much of it is dead
    uint64_t max_moved = UINT64_MAX;  // bytes that would have to be written again
  };
  using Skip = std::function<bool(uint64_t segment, const SegmentTotals&)>;
  // The segment before `active` with the largest dead share that is worth it and not to be
  // skipped. `skip` is asked about every segment that is examined.
  std::optional<uint64_t> MostlyDead(uint64_t active, const Skip& skip, const Worth& worth) const;
  // Whether more than half of one segment is dead.
  bool IsMostlyDead(uint64_t id) const;

 private:
  using Rank = std::pair<double, uint64_t>;  // the needed share of a segment, and its id
  static Rank RankOf(uint64_t segment, const SegmentTotals& totals);

  mutable Mutex mu_;
  absl::btree_map<uint64_t, SegmentTotals> totals_ ABSL_GUARDED_BY(mu_);
  absl::btree_set<Rank> emptiest_first_ ABSL_GUARDED_BY(mu_);
  SegmentTotals all_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::datastore
