#include "metadata/salvage/lost_values.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "common/limits.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/schema/view.h"

namespace openefs::metadata {
namespace {

constexpr size_t kRowSuffixOffset = kKeyPrefixBytes + sizeof(InodeId);

// A file in the live tree, which has the snapshot number 0, or in a snapshot.
struct FileState {
  FileSystemId fs = 0;
  uint64_t snapshot = 0;
  InodeId inode = 0;
  auto operator<=>(const FileState&) const = default;
};

// The lost extents that end at `ends`. An extent's length was in its value. If one is lost, the
// inode's sum gives it. Otherwise each gets the most that it can have had, so no lost byte reads as
// a hole.
std::map<uint64_t, pb::ExtentRecord> LostExtentsOf(const Transaction& rows, const FileState& file,
                                                   const std::set<uint64_t>& ends) {
  pb::InodeRecord inode;
  (void)rows.GetRecord(keys::Inode(file.fs, file.inode), &inode);  // a purge may be under way
  std::set<uint64_t> all_ends = ends;
  all_ends.insert(0);
  uint64_t intact_bytes = 0;
  for (auto row =
           rows.Scan(keys::Extents(file.fs, file.inode), keys::Extents(file.fs, file.inode + 1));
       row->Valid(); row->Next()) {
    const uint64_t end = DecodeU64(row->Key().substr(kRowSuffixOffset));
    if (all_ends.insert(end).second)
      intact_bytes += ParseStored<pb::ExtentRecord>(row->Key(), row->Value()).length();
  }
  std::map<uint64_t, pb::ExtentRecord> lost;
  for (const uint64_t end : ends) {
    uint64_t length = std::min<uint64_t>(end - *std::prev(all_ends.find(end)), kInlineBytes);
    if (inode.data_bytes() > intact_bytes)
      length = std::min(length, inode.data_bytes() - intact_bytes);
    lost[end].set_lost(true);
    lost[end].set_length(length);
    // One beyond the size lay under a cut, and stays dead.
    lost[end].set_generation(end <= inode.size() ? inode.data_generation() : 0);
  }
  return lost;
}

void RecountFile(Transaction& txn, FileSystemId fs, InodeId id) {
  pb::InodeRecord inode;
  if (!txn.GetRecord(keys::Inode(fs, id), &inode)) return;
  inode.clear_data_bytes();
  for (auto row = txn.Scan(keys::Extents(fs, id), keys::Extents(fs, id + 1)); row->Valid();
       row->Next()) {
    inode.set_data_bytes(inode.data_bytes() +
                         ParseStored<pb::ExtentRecord>(row->Key(), row->Value()).length());
  }
  inode.clear_xattr_count();
  inode.clear_xattr_bytes();
  const std::string xattrs = KeyBuilder(fs, KeyTag::kXattr).U64(id);
  for (auto row = txn.Scan(xattrs, PrefixEnd(xattrs)); row->Valid(); row->Next()) {
    inode.set_xattr_count(inode.xattr_count() + 1);
    inode.set_xattr_bytes(static_cast<uint32_t>(inode.xattr_bytes() + row->Key().size() -
                                                kRowSuffixOffset + row->Value().size()));
  }
  inode.set_change(inode.change() + 1);
  txn.PutRecord(keys::Inode(fs, id), inode);
}

void MendExtents(Transaction& txn, const FileState& file, const std::set<uint64_t>& ends) {
  std::map<uint64_t, pb::ExtentRecord> lost;
  {
    const auto view = file.snapshot == 0 ? nullptr : OpenView(txn, file.fs, file.snapshot);
    lost = LostExtentsOf(view == nullptr ? txn : view->rows(), file, ends);
  }
  for (const auto& [end, extent] : lost) {
    const std::string row = keys::Extent(file.fs, file.inode, end);
    if (file.snapshot == 0) {
      txn.PutRecord(row, extent);
    } else {
      txn.Put(keys::Version(row, file.snapshot), EncodeVersion(extent.SerializeAsString()));
    }
  }
  if (file.snapshot == 0) RecountFile(txn, file.fs, file.inode);
}

}  // namespace

std::vector<LostKeys> MendLostValues(Transaction& txn, const std::vector<std::string>& lost_keys,
                                     Losses* losses) {
  std::map<FileState, std::set<uint64_t>> extents;
  std::set<FileState> with_xattrs;
  std::vector<LostKeys> others;
  for (const std::string& key : lost_keys) {
    const VersionId version =
        TagOf(key) == KeyTag::kVersion ? ParseVersionKey(key) : VersionId{key};
    const KeyTag tag = TagOf(version.row);
    if (tag == KeyTag::kSlot || tag == KeyTag::kReplay) continue;  // a reply to an old request
    if (tag != KeyTag::kExtent && tag != KeyTag::kXattr) {
      others.push_back({key, key + '\0'});
      continue;
    }
    const FileState file{KeyReader(key).U64(), version.snapshot, InodeOfRow(version.row)};
    const std::string suffix = version.row.substr(kRowSuffixOffset);
    const char* const where = file.snapshot == 0 ? "" : " in a snapshot";
    std::set<std::string>& what = (*losses)[file.fs].of_files[file.inode];
    if (tag == KeyTag::kExtent) {
      extents[file].insert(DecodeU64(suffix));
      what.insert(absl::StrCat("data is lost", where));
      continue;
    }
    what.insert(absl::StrCat("the attribute user.", suffix, " is lost", where));
    if (file.snapshot == 0) with_xattrs.insert(file);
    if (file.snapshot != 0) txn.Put(key, EncodeVersion(std::nullopt));
  }
  for (const auto& [file, ends] : extents) MendExtents(txn, file, ends);
  for (const FileState& file : with_xattrs) {
    if (!extents.contains(file)) RecountFile(txn, file.fs, file.inode);
  }
  return others;
}

}  // namespace openefs::metadata
