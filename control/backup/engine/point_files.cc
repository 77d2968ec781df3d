#include "control/backup/engine/point_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/limits.h"
#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"
#include "control/core/records/look_up_path.h"

namespace openefs::control {
namespace {

absl::Status InvalidRow(const char* what, InodeId inode) {
  return absl::DataLossError(
      absl::StrCat("the backup has a missing or invalid ", what, " of inode ", inode));
}

bool IsSafeFileName(const std::string& name) {
  return !name.empty() && name.size() <= kMaxNameBytes && name != "." && name != ".." &&
         name.find('/') == name.npos && name.find('\0') == name.npos;
}

bool IsEarlierTime(const pb::Timestamp& a, const pb::Timestamp& b) {
  return std::pair(a.seconds(), a.nanoseconds()) < std::pair(b.seconds(), b.nanoseconds());
}

}  // namespace

PointFiles::PointFiles(const Repository& repository, const pb::BackupManifest& manifest)
    : tree_(repository, manifest.file_system().id(), manifest.root()),
      shards_(ShardsOfPoint(manifest)) {}

absl::StatusOr<BackedUpFile> PointFiles::Root() {
  absl::StatusOr<BackedUpFile> root = Load(kRootInode);
  if (root.ok() && !root->is_directory()) return InvalidRow("type", kRootInode);
  return root;
}

absl::StatusOr<BackedUpFile> PointFiles::Child(const BackedUpFile& directory,
                                               const pb::DirentRecord& entry) {
  absl::StatusOr<BackedUpFile> child = Load(entry.inode());
  if (!child.ok() || !child->is_directory()) return child;
  const absl::StatusOr<OptionalDirent> named = Lookup(directory, child->record.name_in_parent());
  if (!named.ok()) return named.status();
  if (child->inode == kRootInode || WholeDirectory(child->record.parent()) != directory.inode ||
      !named->has_value() || (*named)->cookie() != entry.cookie()) {
    return InvalidRow("parent", child->inode);
  }
  return child;
}

absl::StatusOr<PointFiles::OptionalDirent> PointFiles::Lookup(const BackedUpFile& directory,
                                                              const std::string& name) {
  if (!IsSafeFileName(name)) return std::nullopt;
  for (const InodeId stripe : StripesOf(directory)) {
    const std::string key = RowPrefix(metadata::ChangeTag::kDirentByName, stripe) + name;
    const absl::StatusOr<const pb::TreeEntry*> row = tree_.Seek(key);
    if (!row.ok()) return row.status();
    if (*row == nullptr || (*row)->key() != key) continue;
    pb::DirentRecord entry;
    if (!entry.ParseFromString((*row)->value())) return InvalidRow("entry", stripe);
    entry.set_name(name);
    return entry;
  }
  return std::nullopt;
}

absl::StatusOr<PointFiles::OptionalDirent> PointFiles::NextEntry(const BackedUpFile& directory,
                                                                 uint64_t after_cookie) {
  const std::vector<InodeId> stripes = StripesOf(directory);
  for (size_t i = after_cookie / CookieOfPart(0); i < stripes.size(); ++i) {
    const std::string prefix = RowPrefix(metadata::ChangeTag::kDirentByCookie, stripes[i]);
    const absl::StatusOr<const pb::TreeEntry*> row =
        SeekIn(prefix, ToBigEndian(after_cookie + 1, 8));
    if (!row.ok()) return row.status();
    if (*row == nullptr) continue;
    const uint64_t cookie = FromBigEndian((*row)->key().substr(prefix.size()));
    pb::DirentRecord entry;
    if (cookie <= after_cookie || cookie / CookieOfPart(0) != i ||
        !entry.ParseFromString((*row)->value()) || !IsSafeFileName(entry.name())) {
      return InvalidRow("entry", stripes[i]);
    }
    entry.set_cookie(cookie);
    return entry;
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<BackedUpExtent>> PointFiles::NextExtent(const BackedUpFile& file,
                                                                     uint64_t offset) {
  return ExtentBehind(file, offset, offset);
}

absl::StatusOr<std::optional<BackedUpExtent>> PointFiles::ExtentBehind(const BackedUpFile& file,
                                                                       uint64_t offset,
                                                                       uint64_t previous_end) {
  const uint64_t size = file.record.size();
  if (file.record.type() != pb::REGULAR || offset >= size) return std::nullopt;
  const std::string prefix = RowPrefix(metadata::ChangeTag::kExtent, file.inode);
  const absl::StatusOr<const pb::TreeEntry*> row = SeekIn(prefix, ToBigEndian(offset + 1, 8));
  if (!row.ok()) return row.status();
  if (*row == nullptr) return std::nullopt;
  const uint64_t end = FromBigEndian((*row)->key().substr(prefix.size()));
  pb::ExtentRecord record;
  if (!record.ParseFromString((*row)->value()) ||
      (record.lost() ? 0 : record.length()) != (*row)->data_bytes() || record.length() == 0 ||
      record.length() > kMaxIoBytes || end < previous_end + record.length()) {
    return InvalidRow("extent", file.inode);
  }
  const uint64_t begin = end - record.length();
  if (begin >= size) return std::nullopt;
  const bool dead = std::ranges::any_of(file.record.cuts(), [&](const pb::Cut& cut) {
    return begin >= cut.offset() && record.generation() < cut.generation();
  });
  return BackedUpExtent{begin, std::min(end, size), dead, **row, record.lost()};
}

absl::StatusOr<std::string> ContentsOfExtent(const BackedUpExtent& extent, ChunkData data) {
  if (extent.lost) return absl::DataLossError("the file was unreadable when it was backed up");
  if (data.ok()) data->resize(extent.end - extent.offset);
  return data;
}

absl::StatusOr<std::string> PointFiles::Read(const BackedUpFile& file, uint64_t offset,
                                             uint64_t length) {
  if (file.record.type() != pb::REGULAR)
    return absl::InvalidArgumentError("only a regular file has contents");
  const uint64_t end = std::max(offset, std::min(offset + length, file.record.size()));
  std::vector<BackedUpExtent> extents;
  std::vector<pb::TreeEntry> entries;
  for (uint64_t previous_end = 0; std::max(offset, previous_end) < end;) {
    OPENEFS_ASSIGN_OR_RETURN(const auto extent,
                             ExtentBehind(file, std::max(offset, previous_end), previous_end));
    if (!extent.has_value() || extent->offset >= end) break;
    previous_end = extent->end;
    if (extent->dead) continue;
    if (extent->lost) return ContentsOfExtent(*extent, "");
    entries.push_back(extent->entry);
    extents.push_back(*extent);
  }
  OPENEFS_ASSIGN_OR_RETURN(std::vector<ChunkData> chunks, packs().ReadData(entries));
  std::string bytes(end - offset, '\0');
  for (size_t i = 0; i < extents.size(); ++i) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string data,
                             ContentsOfExtent(extents[i], std::move(chunks[i])));
    const uint64_t from = std::max(offset, extents[i].offset);
    data.copy(bytes.data() + (from - offset), end - from, from - extents[i].offset);
  }
  return bytes;
}

absl::StatusOr<BackedUpFile> PointFiles::Find(const std::string& path) {
  OPENEFS_ASSIGN_OR_RETURN(BackedUpFile file, Root());
  std::string reached;
  for (const std::string& name : SplitPathIntoNames(path)) {
    reached += "/" + name;
    OPENEFS_ASSIGN_OR_RETURN(const auto entry, Lookup(file, name));
    if (!entry.has_value())
      return absl::NotFoundError("the recovery point has no path " + EscapeUnprintable(reached));
    OPENEFS_ASSIGN_OR_RETURN(file, Child(file, *entry));
  }
  return file;
}

absl::StatusOr<BackedUpFile> PointFiles::Load(InodeId inode) {
  absl::StatusOr<pb::InodeRecord> record = LoadRecord(inode);
  if (!record.ok()) return record.status();
  BackedUpFile file{inode, *std::move(record), {}};
  for (const InodeId stripe : StripesOf(file)) {
    if (stripe == inode) continue;
    const absl::StatusOr<pb::InodeRecord> part = LoadRecord(stripe);
    if (!part.ok()) return part.status();
    if (IsEarlierTime(file.record.mtime(), part->mtime()))
      *file.record.mutable_mtime() = part->mtime();
  }
  OPENEFS_RETURN_IF_ERROR(LoadXattrs(file));
  return file;
}

absl::StatusOr<pb::InodeRecord> PointFiles::LoadRecord(InodeId inode) {
  const auto row = SeekIn(RowPrefix(metadata::ChangeTag::kInode, inode), "");
  if (!row.ok()) return row.status();
  pb::InodeRecord record;
  if (*row == nullptr || !record.ParseFromString((*row)->value()) ||
      record.type() == pb::FILE_TYPE_NONE || !pb::FileType_IsValid(record.type()) ||
      record.size() > kMaxFileBytes || record.xattr_count() > kMaxXattrsPerFile) {
    return InvalidRow("record", inode);
  }
  return record;
}

absl::Status PointFiles::LoadXattrs(BackedUpFile& file) {
  const std::string prefix = RowPrefix(metadata::ChangeTag::kXattr, file.inode);
  for (size_t bytes = 0; file.xattrs.size() < file.record.xattr_count();) {
    const auto row =
        SeekIn(prefix, SuccessorKey(file.xattrs.empty() ? "" : file.xattrs.back().first));
    if (!row.ok()) return row.status();
    if (*row != nullptr) bytes += (*row)->value().size();
    if (*row == nullptr || bytes > kMaxXattrBytesPerFile)
      return InvalidRow("extended attribute", file.inode);
    file.xattrs.emplace_back((*row)->key().substr(prefix.size()), (*row)->value());
  }
  return absl::OkStatus();
}

absl::StatusOr<const pb::TreeEntry*> PointFiles::SeekIn(const std::string& prefix,
                                                        const std::string& suffix) {
  absl::StatusOr<const pb::TreeEntry*> row = tree_.Seek(prefix + suffix);
  if (row.ok() && *row != nullptr && !(*row)->key().starts_with(prefix)) return nullptr;
  return row;
}

std::vector<InodeId> PointFiles::StripesOf(const BackedUpFile& directory) const {
  std::vector<InodeId> stripes = {directory.inode};
  for (uint32_t shard = 0; directory.record.spread() && shard < shards_; ++shard)
    stripes.push_back(PartOf(directory.inode, shard));
  return stripes;
}

}  // namespace openefs::control
