#include "metadata/transfer/diff.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/shards.h"
#include "metadata/contract/change_rows.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/view.h"

namespace openefs::metadata {
namespace {

// A page ends after the key with which it reaches one of these.
constexpr uint64_t kDiffPageRows = 32'768;
constexpr size_t kDiffPageBytes = size_t{1} << 20;

using DiffValue = std::optional<std::string>;  // without a value: the state has no such row

InodeId FirstPartOf(FileSystemId fs) { return MakeInodeId(ShardNumber(fs), kPartBit); }

// The empty state counts as a snapshot before all others, and the live one as a snapshot after.
std::optional<pb::SnapshotRecord> FindDiffState(const Transaction& txn, FileSystemId fs,
                                                uint64_t number) {
  if (number != kEmptyState && number != kLiveState) {
    const std::unique_ptr<const View> view = OpenView(txn, fs, number);
    return view == nullptr ? std::nullopt : std::optional(view->snapshot());
  }
  pb::SnapshotRecord state;
  state.set_number(number);
  state.set_watermark(number == kLiveState ? FirstPartOf(fs) : 0);
  return state;
}

void StripLocalFields(absl::string_view key, DiffValue* value) {
  if (TagOf(key) != KeyTag::kInode || !value->has_value()) return;
  *value = PortableInode(InodeOfRow(key), ParseStored<pb::InodeRecord>(key, **value))
               .SerializeAsString();
}

// Its functions return false once the page is full.
class DiffPager {
 public:
  DiffPager(const Transaction& txn, FileSystemId fs, const pb::ReadDiff& request,
            pb::SnapshotRecord older, pb::SnapshotRecord newer, pb::DiffResult* page)
      : txn_(txn),
        fs_(fs),
        request_(request),
        older_(std::move(older)),
        newer_(std::move(newer)),
        page_(*page) {}

  bool Fill() {
    const bool from_empty = older_.number() == kEmptyState;
    if (!from_empty) {
      snapshots_ = FirstKeys(txn_, keys::Snapshot(fs_, older_.number()),
                             keys::Snapshot(fs_, newer_.number()), SIZE_MAX);
    }
    return std::ranges::all_of(kVersionedTags, [&](KeyTag tag) {
      const Range parts = RangeOf(tag, FirstPartOf(fs_), UINT64_MAX);
      return MergeChanged(RangeOf(tag, 0, older_.watermark())) &&
             ScanNew(RangeOf(tag, older_.watermark(), newer_.watermark())) &&
             (!IsSharded(fs_) || (from_empty ? ScanNew(parts) : MergeChanged(parts)));
    });
  }

 private:
  struct Range {
    std::string begin;
    std::string end;
  };

  // The rows of these inodes, as far as the request asks for them.
  Range RangeOf(KeyTag tag, InodeId begin, InodeId end) const {
    Range range{KeyBuilder(fs_, tag).U64(begin), KeyBuilder(fs_, tag).U64(end)};
    range.begin = std::max(range.begin, EncodeU64(fs_) + request_.after() + '\0');
    if (!request_.end().empty()) range.end = std::min(range.end, EncodeU64(fs_) + request_.end());
    return range;
  }

  bool MergeChanged(const Range& range) {
    if (range.begin >= range.end) return true;
    std::multimap<std::string, std::unique_ptr<KvIterator>> heads;  // by the row that is next
    const auto add = [&heads](std::unique_ptr<KvIterator> it) {
      if (!it->Valid()) return;
      std::string row = ParseChangedKey(it->Key()).row;
      heads.emplace(std::move(row), std::move(it));
    };
    for (const std::string& snapshot : snapshots_) {
      const uint64_t number = DecodeU64(snapshot.substr(kKeyPrefixBytes));
      add(txn_.Scan(keys::Changed(number, range.begin), keys::Changed(number, range.end)));
    }
    for (std::string last; !heads.empty();) {
      auto head = heads.extract(heads.begin());
      const std::string& row = head.key();
      if (row != last && !Examine(row, ValueIn(older_, row), ValueIn(newer_, row))) return false;
      last = row;
      head.mapped()->Next();
      add(std::move(head.mapped()));
    }
    return true;
  }

  bool ScanNew(const Range& range) {
    if (range.begin >= range.end) return true;
    for (ViewCursor row(txn_, newer_, range.begin, range.end); row.Valid(); row.Next()) {
      const auto value = request_.count_only() ? std::nullopt : row.Value();
      if (!Examine(row.Key(), std::nullopt, DiffValue(value))) return false;
    }
    return true;
  }

  DiffValue ValueIn(const pb::SnapshotRecord& state, const std::string& row) const {
    if (request_.count_only()) return std::nullopt;
    const DiffValue version =
        state.number() == kLiveState ? std::nullopt : FindVersion(txn_, row, state.number());
    if (version.has_value()) return DiffValue(DecodeVersion(*version));
    std::string live;
    return txn_.Get(row, &live) ? DiffValue(std::move(live)) : std::nullopt;
  }

  // The values are those of the older and of the newer state.
  bool Examine(absl::string_view key, DiffValue before, DiffValue after) {
    page_.set_next(std::string(key.substr(sizeof(FileSystemId))));
    page_.set_examined_keys(page_.examined_keys() + 1);
    if (request_.from() > request_.to()) std::swap(before, after);
    StripLocalFields(key, &before);
    StripLocalFields(key, &after);
    if (before != after) {
      if (after.has_value() && TagOf(key) == KeyTag::kExtent)
        data_bytes_ += ParseStored<pb::ExtentRecord>(key, *after).length();
      bytes_ += key.size() + (before ? before->size() : 0) + (after ? after->size() : 0);
      pb::DiffResult::Row* row = page_.add_rows();
      row->set_key(page_.next());
      if (after.has_value()) row->set_value(*std::move(after));
      if (before.has_value() && request_.with_old_values()) row->set_old_value(*std::move(before));
    }
    return page_.examined_keys() < request_.max_keys() && bytes_ < kDiffPageBytes &&
           txn_.rows() < last_row_ &&
           (request_.max_data_bytes() == 0 || data_bytes_ < request_.max_data_bytes());
  }

  const Transaction& txn_;
  const FileSystemId fs_;
  const pb::ReadDiff& request_;
  const pb::SnapshotRecord older_;
  const pb::SnapshotRecord newer_;
  pb::DiffResult& page_;
  const uint64_t last_row_ = txn_.rows() + kDiffPageRows;
  // The keys of those from the older state up to the newer one. Dropped ones still have versions.
  std::vector<std::string> snapshots_;
  size_t bytes_ = 0;
  uint64_t data_bytes_ = 0;
};

}  // namespace

pb::FsError DiffStates(const Transaction& txn, FileSystemId fs, const pb::ReadDiff& request,
                       pb::DiffResult* page) {
  const Transaction::Exemption exemption(txn);
  auto older = FindDiffState(txn, fs, std::min(request.from(), request.to()));
  auto newer = FindDiffState(txn, fs, std::max(request.from(), request.to()));
  if (!older.has_value() || !newer.has_value()) return pb::FS_NOENT;
  page->set_last(request.from() == request.to() ||
                 DiffPager(txn, fs, request, *std::move(older), *std::move(newer), page).Fill());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
