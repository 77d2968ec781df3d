#include "metadata/schema/view.h"

#include <algorithm>

#include "metadata/schema/snapshots.h"

namespace openefs::metadata {
namespace {

class VisibleRows final : public KvIterator {
 public:
  explicit VisibleRows(ViewCursor cursor) : cursor_(std::move(cursor)) { SkipInvisible(); }

  bool Valid() const override { return cursor_.Valid(); }
  absl::string_view Key() const override { return cursor_.Key(); }
  absl::string_view Value() const override { return cursor_.Value().value_or(""); }
  void Next() override {
    cursor_.Next();
    SkipInvisible();
  }

 private:
  void SkipInvisible() {
    while (cursor_.Valid() && !cursor_.Value().has_value()) cursor_.Next();
  }

  ViewCursor cursor_;
};

class SnapshotRows final : public KvSnapshot {
 public:
  SnapshotRows(const Transaction& live, pb::SnapshotRecord snapshot)
      : live_(live), snapshot_(std::move(snapshot)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    const Transaction::Exemption exemption(live_);
    if (!IsVersioned(TagOf(key))) return live_.Get(key, value);
    if (!IsBelowWatermark(InodeOfRow(key), snapshot_.watermark())) return false;
    const std::optional<std::string> stored = FindVersion(live_, key, snapshot_.number());
    if (!stored.has_value()) return live_.Get(key, value);
    const std::optional<absl::string_view> old = DecodeVersion(*stored);
    if (old.has_value()) value->assign(old->data(), old->size());
    return old.has_value();
  }

  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (!IsVersioned(TagOf(begin))) return live_.Scan(begin, end);
    return std::make_unique<VisibleRows>(ViewCursor(live_, snapshot_, begin, end));
  }

 private:
  const Transaction& live_;
  const pb::SnapshotRecord snapshot_;
};

}  // namespace

ViewCursor::ViewCursor(const Transaction& live, const pb::SnapshotRecord& snapshot,
                       absl::string_view begin, absl::string_view end)
    : txn_(live), snapshot_(snapshot.number()), watermark_(snapshot.watermark()), end_(end) {
  const Transaction::Exemption exemption(txn_);
  live_ = txn_.Scan(begin, end);
  versions_ = txn_.Scan(keys::Version(begin, 0), keys::Version(end_, UINT64_MAX));
  ReadVersionKey();
  Settle();
  // The bound "behind this key" ends with a NUL, and so lies before the versions of that key.
  while (Valid() && key_ < begin) Next();
}

std::optional<absl::string_view> ViewCursor::Value() const {
  if (!IsBelowWatermark(InodeOfRow(key_), watermark_)) return std::nullopt;
  if (version_.row == key_) return DecodeVersion(versions_->Value());
  if (live_->Valid() && live_->Key() == key_) return live_->Value();
  return std::nullopt;
}

void ViewCursor::Next() {
  const Transaction::Exemption exemption(txn_);
  if (live_->Valid() && live_->Key() == key_) live_->Next();
  SkipVersionsBelow(UINT64_MAX);
  Settle();
}

void ViewCursor::Settle() {
  const absl::string_view versioned = version_.row;
  key_ = std::string(live_->Valid() ? std::min(live_->Key(), versioned) : versioned);
  if (Valid()) SkipVersionsBelow(snapshot_);
}

// Of the current row. Most rows have few versions, and a step costs a fraction of a seek.
void ViewCursor::SkipVersionsBelow(uint64_t snapshot) {
  constexpr int kStepsBeforeSeek = 4;
  for (int steps = 0; version_.row == key_ && version_.snapshot < snapshot; ++steps) {
    if (steps < kStepsBeforeSeek) {
      versions_->Next();
    } else {
      versions_ = txn_.Scan(keys::Version(key_, snapshot), keys::Version(end_, UINT64_MAX));
    }
    ReadVersionKey();
  }
}

void ViewCursor::ReadVersionKey() {
  version_ = versions_->Valid() ? ParseVersionKey(versions_->Key()) : VersionId{end_, UINT64_MAX};
}

std::unique_ptr<KvSnapshot> RowsOfSnapshot(const Transaction& live, pb::SnapshotRecord snapshot) {
  return std::make_unique<SnapshotRows>(live, std::move(snapshot));
}

std::unique_ptr<const View> OpenView(const Transaction& live, FileSystemId fs, uint64_t snapshot) {
  const Transaction::Exemption exemption(live);
  const std::optional<pb::SnapshotRecord> record = FindSnapshot(live, fs, snapshot);
  if (!record.has_value() || record->state() == pb::SnapshotRecord::DELETING) return nullptr;
  return std::make_unique<View>(live, *record);
}

}  // namespace openefs::metadata
