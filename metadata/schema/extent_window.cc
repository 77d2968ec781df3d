#include "metadata/schema/extent_window.h"

#include <algorithm>

#include "common/limits.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/wasteful_runs.h"

namespace openefs::metadata {

ExtentWindow::ExtentWindow(const Transaction& txn, FileSystemId fs, InodeId inode,
                           const pb::InodeRecord& file, uint64_t begin, uint64_t end)
    : txn_(txn),
      fs_(fs),
      inode_(inode),
      snapshot_(IsInSnapshot(txn, fs, inode) ? LoadSnapshotHead(txn, fs).newest() : 0),
      is_transferring_(LoadSnapshotHead(txn, fs).transferring()),
      end_(end) {
  const Transaction::Exemption exemption(txn);
  const auto read = [&](uint64_t from, uint64_t to) {
    return ReadExtents(txn, fs, inode, from, to, kMaxExtentsPerEntry);
  };
  extents_ = read(begin, end);
  if (extents_.size() == kMaxExtentsPerEntry) end_ = std::min(end, extents_.back().end);
  for (const Extent& extent : extents_) {
    if (!extent.record.has_blob()) continue;
    const auto [use, is_new] = uses_.try_emplace(FromProto(extent.record.blob().id()));
    if (is_new) use->second.references = LoadBlobRecord(txn, use->first).references();
    Count(extent, file);
  }
  // Unless they were cloned, the other parts of a blob lie within one blob's length.
  const auto has_more = [](const auto& use) { return use.second.rows < use.second.references; };
  if (std::ranges::any_of(uses_, has_more)) {
    const uint64_t first = extents_.front().begin;
    const uint64_t last = extents_.back().end;
    uint64_t before = kMaxIoBytes;
    uint64_t behind = kMaxIoBytes;
    for (const Extent& extent : extents_) {
      const pb::BlobExtent& blob = extent.record.blob();
      before = std::max<uint64_t>(before, blob.blob_offset());
      behind = std::max<uint64_t>(behind, blob.blob_length() - blob.blob_offset());
    }
    for (const Extent& extent : read(first - std::min(first, before), first)) Count(extent, file);
    for (const Extent& extent : read(last, last + behind)) Count(extent, file);
  }
  std::erase_if(extents_, [&](const Extent& e) { return ExtentIsDead(file, e.begin, e.record); });
}

void ExtentWindow::Count(const Extent& extent, const pb::InodeRecord& file) {
  if (!extent.record.has_blob()) return;
  const auto found = uses_.find(FromProto(extent.record.blob().id()));
  if (found == uses_.end()) return;
  BlobUse& use = found->second;
  ++use.rows;
  if (ExtentIsDead(file, extent.begin, extent.record)) return;
  const uint64_t begin = extent.record.blob().blob_offset();
  const uint64_t end = begin + extent.record.length();
  if (const auto next = use.ranges.upper_bound(begin);
      next != use.ranges.end() && next->second < end) {
    use.is_repeated = true;
    return;
  }
  use.ranges[end] = begin;
  use.bytes += end - begin;
}

bool ExtentWindow::HasOtherUsers() const {
  return std::ranges::any_of(
      extents_, [this](const Extent& e) { return e.record.blob().packed() || HasOtherUsers(e); });
}

bool ExtentWindow::HasOtherUsers(const Extent& extent) const {
  // A transfer's extents mirror those of its source, so none may be replaced.
  if (is_transferring_ || SharesBlob(extent)) return true;
  // The newest snapshot reads every row that has not changed since.
  const Transaction::Exemption exemption(txn_);
  return snapshot_ != 0 &&
         !txn_.Contains(keys::Changed(snapshot_, keys::Extent(fs_, inode_, extent.end)));
}

bool ExtentWindow::SharesBlob(const Extent& extent) const {
  if (!extent.record.has_blob() || extent.record.blob().packed()) return false;
  const BlobUse& use = uses_.at(FromProto(extent.record.blob().id()));
  return use.rows < use.references || use.is_repeated;
}

bool ExtentWindow::UsesLittleOfBlob(const Extent& extent) const {
  const pb::BlobExtent& blob = extent.record.blob();
  const BlobId id = FromProto(blob.id());
  return extent.record.has_blob() && IsWasteful(uses_.at(id).bytes, id, blob.blob_length());
}

}  // namespace openefs::metadata
