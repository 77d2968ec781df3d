#include "datastore/node/load_segments.h"

#include <optional>
#include <utility>

#include "absl/container/btree_map.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"

namespace openefs::datastore {
namespace {

constexpr size_t kDerivedRowsPerBatch = 4096;

absl::Status DeriveNeededTombstones(const Stamp& stamp, Index* index, SegmentSet* segments) {
  OPENEFS_RETURN_IF_ERROR(index->EraseDerivedRows());
  IndexBatch batch;
  absl::Status written;
  const auto write_if_large = [&] {
    if (batch.size() < kDerivedRowsPerBatch) return;
    if (written.ok()) written = index->Apply(batch);
    batch = {};
  };
  absl::btree_map<uint64_t, uint64_t> needed;
  OPENEFS_RETURN_IF_ERROR(index->ForEachTombstones([&](const TombstoneKind& kind, uint64_t count) {
    if (!segments->Needs(kind)) return;
    needed[kind.segment] += count;
    batch.SetNeededTombstones(kind, count);
    write_if_large();
  }));
  for (const uint64_t segment : segments->Ids()) {
    SegmentTotals totals = segments->Find(segment);
    totals.needed_tombstones = needed[segment];
    segments->Set(segment, totals);
    if (totals.needed_tombstones > 0) batch.SetTotals(segment, totals);
    write_if_large();
  }
  OPENEFS_RETURN_IF_ERROR(written);
  batch.SetStamp(stamp);
  return index->Apply(batch);
}

}  // namespace

absl::Status LoadSegments(Index* index, SegmentSet* segments) {
  OPENEFS_RETURN_IF_ERROR(index->ForEachTotals(
      [&](uint64_t segment, const SegmentTotals& totals) { segments->Set(segment, totals); }));
  OPENEFS_ASSIGN_OR_RETURN(const Location position, index->Position());
  OPENEFS_ASSIGN_OR_RETURN(const std::optional<Stamp> stored, index->FindStamp());
  const Stamp stamp{position, segments->Totals().size};
  if (stored == stamp) return absl::OkStatus();
  if (stamp.size > 0) Log(LogLevel::kInfo, "datastore.counting_tombstones", {});
  return DeriveNeededTombstones(stamp, index, segments);
}

}  // namespace openefs::datastore
