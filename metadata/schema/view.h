// The rows of a shard as they were at a snapshot (versions.h). What a view reads counts in the
// rows() of the live transaction, but not against the limit of the operation.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "metadata/kv/transaction.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {

// Steps through the keys of a range that the live tree or any snapshot has, a few rows a step.
// Millions in a row may be invisible in one snapshot, so callers can stop and resume at any key.
// Changing the transaction ends its validity.
class ViewCursor {
 public:
  // [begin, end) lies within one versioned tag of one shard.
  ViewCursor(const Transaction& live, const pb::SnapshotRecord& snapshot, absl::string_view begin,
             absl::string_view end);

  bool Valid() const { return key_ < end_; }
  absl::string_view Key() const { return key_; }
  // Without a value: the snapshot has no such row.
  std::optional<absl::string_view> Value() const;
  void Next();

 private:
  void Settle();
  void SkipVersionsBelow(uint64_t snapshot);
  void ReadVersionKey();

  const Transaction& txn_;
  const uint64_t snapshot_;
  const InodeId watermark_;
  const std::string end_;
  std::unique_ptr<KvIterator> live_;
  std::unique_ptr<KvIterator> versions_;
  VersionId version_;  // at `versions_`; behind the last one its row is `end_`
  std::string key_;
};

// Versioned rows as in the snapshot, and all others as they are now. Scans skip invisible rows
// without a bound, so operations use them only for short ranges. It must not outlive `live`.
std::unique_ptr<KvSnapshot> RowsOfSnapshot(const Transaction& live, pb::SnapshotRecord snapshot);

class View {
 public:
  View(const Transaction& live, const pb::SnapshotRecord& snapshot)
      : live_(live), snapshot_(snapshot), rows_(RowsOfSnapshot(live, snapshot)) {}

  const pb::SnapshotRecord& snapshot() const { return snapshot_; }
  // RowsOfSnapshot, for all functions that read a transaction.
  const Transaction& rows() const { return rows_; }
  ViewCursor Walk(absl::string_view begin, absl::string_view end) const {
    return {live_, snapshot_, begin, end};
  }

 private:
  const Transaction& live_;
  const pb::SnapshotRecord snapshot_;
  const Transaction rows_;
};

// Null: the shard has no such snapshot, or is deleting it.
std::unique_ptr<const View> OpenView(const Transaction& live, FileSystemId fs, uint64_t snapshot);

}  // namespace openefs::metadata
