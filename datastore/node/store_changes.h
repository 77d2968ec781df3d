// Changes of what a data node holds: of the index and, with them, of the totals of the segments.
// Both go into one batch of the index, so that they agree after every crash.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "datastore/node/index.h"
#include "datastore/node/segment_set.h"

namespace openefs::datastore {

// One at a time.
class StoreChanges {
 public:
  StoreChanges(Index* index, SegmentSet* segments) : index_(index), segments_(segments) {}

  // The entry as these changes leave it; none: there is no such fragment.
  absl::StatusOr<std::optional<IndexEntry>> Find(const FragmentId& id) const;

  void AddFragment(const FragmentId& id, IndexEntry entry);
  void EraseFragment(const FragmentId& id, const IndexEntry& entry);
  // In the same place as before: only `corrupt` differs.
  void MarkFragment(const FragmentId& id, IndexEntry entry);
  void AddTombstone(const FragmentId& id, const Location& at, uint64_t killed_segment);
  void EraseTombstone(const StoredRecord& tombstone);

  void SetSize(uint64_t segment, uint64_t size);
  // Nothing in it is alive.
  void EraseSegment(uint64_t segment);

  bool empty() const { return batch_.empty() && totals_.empty(); }

  // Once only. `position`: up to where in the log all this holds.
  absl::Status Apply(const Location& position);

 private:
  SegmentTotals& TotalsOf(uint64_t segment);
  bool IsErased(uint64_t segment) const;
  void AddNeededTombstones(uint64_t segment, int64_t change);
  absl::Status UpdateTombstoneCounts();
  absl::Status ReleaseTombstones(uint64_t killed);

  Index* const index_;
  SegmentSet* const segments_;
  IndexBatch batch_;
  absl::flat_hash_map<FragmentId, std::optional<IndexEntry>> entries_;
  // As they will be; none: the segment goes.
  std::map<uint64_t, std::optional<SegmentTotals>> totals_;
  std::map<TombstoneKind, int64_t> tombstones_;  // by how much each count changes
};

}  // namespace openefs::datastore
