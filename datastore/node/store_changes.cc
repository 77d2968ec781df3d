#include "datastore/node/store_changes.h"

#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/check.h"
#include "common/return_if_error.h"

namespace openefs::datastore {

absl::StatusOr<std::optional<IndexEntry>> StoreChanges::Find(const FragmentId& id) const {
  if (const auto it = entries_.find(id); it != entries_.end()) return it->second;
  absl::StatusOr<IndexEntry> entry = index_->Find(id, Index::Reach::kDisk);
  if (entry.ok()) return std::optional<IndexEntry>(*std::move(entry));
  if (absl::IsNotFound(entry.status())) return std::optional<IndexEntry>();
  return entry.status();
}

void StoreChanges::AddFragment(const FragmentId& id, IndexEntry entry) {
  batch_.SetFragment(id, entry);
  SegmentTotals& totals = TotalsOf(entry.at.segment);
  ++totals.fragments;
  totals.live_bytes += PutRecordBytes(entry.length);
  entries_[id] = std::move(entry);
}

void StoreChanges::EraseFragment(const FragmentId& id, const IndexEntry& entry) {
  batch_.EraseFragment(id, entry.at);
  SegmentTotals& totals = TotalsOf(entry.at.segment);
  const uint64_t bytes = PutRecordBytes(entry.length);
  OPENEFS_CHECK(totals.fragments > 0 && totals.live_bytes >= bytes);
  --totals.fragments;
  totals.live_bytes -= bytes;
  entries_[id] = std::nullopt;
}

void StoreChanges::MarkFragment(const FragmentId& id, IndexEntry entry) {
  batch_.SetFragment(id, entry);
  entries_[id] = std::move(entry);
}

void StoreChanges::AddTombstone(const FragmentId& id, const Location& at, uint64_t killed_segment) {
  batch_.SetTombstone(id, at, killed_segment);
  ++tombstones_[{at.segment, killed_segment}];
}

void StoreChanges::EraseTombstone(const StoredRecord& tombstone) {
  batch_.EraseTombstone(tombstone.at);
  --tombstones_[{tombstone.at.segment, tombstone.killed_segment}];
}

void StoreChanges::SetSize(uint64_t segment, uint64_t size) { TotalsOf(segment).size = size; }

void StoreChanges::EraseSegment(uint64_t segment) {
  OPENEFS_CHECK(TotalsOf(segment).fragments == 0);
  totals_[segment] = std::nullopt;
}

SegmentTotals& StoreChanges::TotalsOf(uint64_t segment) {
  const auto [it, added] = totals_.try_emplace(segment);
  if (added) it->second = segments_->Find(segment);
  return *it->second;
}

bool StoreChanges::IsErased(uint64_t segment) const {
  const auto it = totals_.find(segment);
  return it != totals_.end() && !it->second.has_value();
}

void StoreChanges::AddNeededTombstones(uint64_t segment, int64_t change) {
  if (IsErased(segment)) return;
  uint64_t& needed = TotalsOf(segment).needed_tombstones;
  OPENEFS_CHECK(static_cast<int64_t>(needed) + change >= 0);
  needed += static_cast<uint64_t>(change);
}

absl::Status StoreChanges::UpdateTombstoneCounts() {
  for (const auto& [kind, change] : tombstones_) {
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t before, index_->CountTombstones(kind));
    OPENEFS_CHECK(static_cast<int64_t>(before) + change >= 0);
    const uint64_t after = before + static_cast<uint64_t>(change);
    batch_.SetTombstones(kind, after);
    if (!segments_->Needs(kind) || IsErased(kind.killed)) continue;
    batch_.SetNeededTombstones(kind, after);
    AddNeededTombstones(kind.segment, change);
  }
  std::vector<uint64_t> erased;
  for (const auto& [segment, totals] : totals_) {
    if (!totals.has_value()) erased.push_back(segment);
  }
  for (const uint64_t segment : erased) OPENEFS_RETURN_IF_ERROR(ReleaseTombstones(segment));
  return absl::OkStatus();
}

// Reads at most one row for each fragment that `killed` has held.
absl::Status StoreChanges::ReleaseTombstones(uint64_t killed) {
  return index_->ForEachNeededTombstones(killed, [this](const TombstoneKind& kind, uint64_t count) {
    batch_.SetNeededTombstones(kind, 0);
    if (segments_->Has(kind.segment)) {
      AddNeededTombstones(kind.segment, -static_cast<int64_t>(count));
    }
  });
}

absl::Status StoreChanges::Apply(const Location& position) {
  OPENEFS_RETURN_IF_ERROR(UpdateTombstoneCounts());
  Stamp stamp{position, segments_->Totals().size};
  for (const auto& [segment, totals] : totals_) {
    stamp.size -= segments_->Find(segment).size;
    if (totals.has_value()) {
      stamp.size += totals->size;
      batch_.SetTotals(segment, *totals);
    } else {
      batch_.EraseTotals(segment);
    }
  }
  batch_.SetPosition(position);
  batch_.SetStamp(stamp);
  OPENEFS_RETURN_IF_ERROR(index_->Apply(batch_));
  for (const auto& [segment, totals] : totals_) {
    if (totals.has_value()) {
      segments_->Set(segment, *totals);
    } else {
      segments_->Remove(segment);
    }
  }
  return absl::OkStatus();
}

}  // namespace openefs::datastore
