#include "metadata/fsck/snapshot_check.h"

#include <algorithm>
#include <map>

#include "common/blob_ids.h"
#include "common/metering/storage.h"
#include "metadata/fsck/namespace_check.h"
#include "metadata/fsck/row_form.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/view.h"

namespace openefs::metadata {
namespace {

class BorrowedStore final : public KvSnapshot {
 public:
  explicit BorrowedStore(const KvSnapshot& store) : store_(store) {}
  bool Get(absl::string_view key, std::string* value) const override {
    return store_.Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    return store_.Scan(begin, end);
  }

 private:
  const KvSnapshot& store_;
};

class SnapshotCheck {
 public:
  SnapshotCheck(const KvSnapshot& store, FileSystemId fs, BlobTable* blobs, Reporter* reporter)
      : store_(store), fs_(fs), blobs_(*blobs), reporter_(*reporter) {}

  void Run() {
    ForEach(KeyTag::kSnapshot, &SnapshotCheck::ReadRecord);
    ForEach(KeyTag::kSnapshotName, &SnapshotCheck::ReadName);
    ForEach(KeyTag::kVersion, &SnapshotCheck::ReadVersion);
    ForEach(KeyTag::kChanged, &SnapshotCheck::ReadChanged);
    if (reporter_.ended()) return;
    CheckHead();
    CheckBytes();
    if (reporter_.report.problem_count == 0) CheckTrees();  // views trust the form of rows
  }

 private:
  template <typename... Parts>
  void Problem(uint64_t snapshot, const Parts&... parts) {
    reporter_.Problem("fs ", absl::Hex(fs_), " snapshot ", snapshot, ": ", parts...);
  }

  void ForEach(KeyTag tag, void (SnapshotCheck::*read)(const SoundRows&)) {
    for (SoundRows rows(store_, fs_, tag); rows.Valid() && reporter_.Row(); rows.Next())
      (this->*read)(rows);
  }

  const pb::SnapshotRecord* Find(uint64_t number) const {
    const auto found = std::ranges::lower_bound(records_, number, {}, &pb::SnapshotRecord::number);
    return found != records_.end() && found->number() == number ? &*found : nullptr;
  }

  void ReadRecord(const SoundRows& row) {
    auto record = ParseStored<pb::SnapshotRecord>(row.WholeKey(), row.Value());
    if (record.number() != row.Key().U64())
      return Problem(record.number(), "is stored under another number");
    if (!records_.empty() && record.watermark() < records_.back().watermark())
      Problem(record.number(), "has a lower watermark than the one before");
    records_.push_back(std::move(record));
  }

  void ReadName(const SoundRows& row) {
    const pb::SnapshotRecord* record = Find(DecodeU64(row.Value()));
    if (record == nullptr || record->state() != pb::SnapshotRecord::PUBLISHED ||
        row.Key().Rest() != record->name())
      Problem(DecodeU64(row.Value()), "is indexed under a name that it does not have");
  }

  void ReadVersion(const SoundRows& row) {
    const VersionId id = ParseVersionKey(row.WholeKey());
    const InodeId inode = InodeOfRow(id.row);
    const std::string changed = keys::Changed(id.snapshot, id.row);
    const pb::SnapshotRecord* record = Find(id.snapshot);
    if (record == nullptr || !IsBelowWatermark(inode, record->watermark()) ||
        changed <= record->purged_to())
      Problem(id.snapshot, "a version of inode ", inode, " is left over");
    if (std::string first; !store_.Get(changed, &first) || row.Value().substr(0, 1) != first)
      Problem(id.snapshot, "a version of inode ", inode, " is not indexed");
    const std::optional<absl::string_view> value = ExtentInRow(row.WholeKey(), row.Value());
    if (!value.has_value()) return;
    const auto extent = ParseStored<pb::ExtentRecord>(row.WholeKey(), *value);
    metering::AddUsage(UsageOfVersion(extent), 1, &usage_);
    if (record != nullptr) bytes_[id.snapshot] += static_cast<int64_t>(extent.length());
    if (extent.has_blob())
      blobs_.Refer(extent.blob(), BlobTable::Holder::kVersion, fs_, inode, id.snapshot);
  }

  void ReadChanged(const SoundRows& row) {
    const VersionId id = ParseChangedKey(row.WholeKey());
    if (!HasKey(store_, keys::Version(id.row, id.snapshot)))
      Problem(id.snapshot, "a version of inode ", InodeOfRow(id.row), " is missing");
  }

  void CheckHead() {
    pb::SnapshotHead derived = head_;
    Summarize(records_, &derived);
    if (derived.SerializeAsString() != head_.SerializeAsString() ||
        head_.last_number() < head_.last_stored())
      Problem(derived.newest(), "the head row disagrees with the records");
    const pb::SnapshotRecord* pinned = Find(head_.pin());
    if (head_.pin() != 0 && (pinned == nullptr || pinned->state() == pb::SnapshotRecord::DELETING))
      Problem(head_.pin(), "is pinned but does not exist");
  }

  void CheckBytes() {
    for (const pb::SnapshotRecord& record : records_) {
      if (record.bytes() == bytes_[record.number()]) continue;
      Problem(record.number(), "holds ", bytes_[record.number()], " bytes, its record says ",
              record.bytes());
    }
    pb::UsageRecord said;
    (void)FindRecord(store_, keys::Usage(fs_), &said);  // none: all zero
    if (said.snapshot_bytes() != usage_.snapshot_bytes() ||
        said.snapshot_ia_bytes() != usage_.snapshot_ia_bytes() ||
        said.snapshot_archive_bytes() != usage_.snapshot_archive_bytes()) {
      reporter_.Problem("fs ", absl::Hex(fs_), ": usage says ", said.ShortDebugString(),
                        ", snapshots hold ", usage_.ShortDebugString());
    }
  }

  void CheckTrees() {
    const Transaction live(std::make_unique<BorrowedStore>(store_));
    bool is_oldest = true;
    for (const pb::SnapshotRecord& record : records_) {
      if (record.state() == pb::SnapshotRecord::DELETING) continue;
      const uint64_t number = record.number();
      if (!std::exchange(is_oldest, false) && number != head_.newest() && number != head_.pin())
        continue;
      reporter_.in_snapshot = absl::StrCat(" snapshot ", number);
      CheckTreeOfSnapshot(*RowsOfSnapshot(live, record), fs_, &reporter_);
    }
    reporter_.in_snapshot.clear();
  }

  const KvSnapshot& store_;
  const FileSystemId fs_;
  BlobTable& blobs_;
  Reporter& reporter_;
  const pb::SnapshotHead head_ = FindSnapshotHead(store_, fs_);
  std::vector<pb::SnapshotRecord> records_;  // by number
  std::map<uint64_t, int64_t> bytes_;
  pb::UsageRecord usage_;
};

}  // namespace

pb::SnapshotHead FindSnapshotHead(const KvSnapshot& store, FileSystemId fs) {
  pb::SnapshotHead head;
  return FindRecord(store, keys::SnapshotHead(fs), &head) ? head : pb::SnapshotHead();
}

void CheckSnapshots(const KvSnapshot& store, FileSystemId fs, BlobTable* blobs,
                    Reporter* reporter) {
  SnapshotCheck(store, fs, blobs, reporter).Run();
}

}  // namespace openefs::metadata
