#include "metadata/state/snapshot_directory.h"

#include "common/acl/stored.h"
#include "common/snapshots.h"
#include "metadata/contract/part_refs.h"
#include "metadata/rules.h"
#include "metadata/schema/snapshots.h"

namespace openefs::metadata {
namespace {

pb::FileRef InTree(const Inode& directory, uint64_t snapshot, InodeId entered_at) {
  pb::FileRef file = WholeRef(directory.Ref());
  file.clear_incarnation();
  file.set_snapshot(snapshot);
  file.set_entered_at(entered_at);
  return file;
}

}  // namespace

pb::InodeRecord SnapshotDirectoryOf(const pb::InodeRecord& parent, const pb::SnapshotHead& head) {
  constexpr uint32_t kReadAndSearch = 0555;
  pb::InodeRecord record;
  record.set_type(pb::DIRECTORY);
  record.set_generation(parent.generation());
  record.set_mode(parent.mode() & kReadAndSearch);
  acl::CopyAccessAcl(parent, &record);
  record.set_uid(parent.uid());
  record.set_gid(parent.gid());
  record.set_nlink(1);  // tells `find` that subdirectories are not counted
  record.set_change(parent.change() + head.list_changes());
  pb::Timestamp changed = parent.btime();
  if (head.list_changed_ms() != 0) {
    changed.set_seconds(static_cast<int64_t>(head.list_changed_ms() / 1'000));
    changed.set_nanoseconds(static_cast<uint32_t>(head.list_changed_ms() % 1'000 * 1'000'000));
  }
  *record.mutable_atime() = *record.mutable_mtime() = *record.mutable_ctime() = changed;
  *record.mutable_btime() = parent.btime();
  return record;
}

// It exists without snapshots too, because Linux would cache that it does not.
bool NamesSnapshotDirectory(const OperationContext& context, const Inode& directory,
                            absl::string_view name) {
  const FileSystemId here = directory.loan != nullptr ? context.fs_id : directory.fs;
  return name == kSnapshotDirectoryName && directory.snapshot == 0 &&
         context.environment.rules >= kRulesSnapshots &&
         !LoadSnapshotHead(context.txn, here).directory_disabled();
}

std::optional<pb::FileRef> FindVirtualName(const OperationContext& context, const Inode& directory,
                                           absl::string_view name) {
  if (NamesSnapshotDirectory(context, directory, name))
    return InTree(directory, kSnapshotDirectory, 0);
  std::string number;
  if (directory.snapshot != kSnapshotDirectory ||
      !context.txn.Get(keys::SnapshotName(directory.fs, name), &number)) {
    return std::nullopt;
  }
  pb::FileRef file = InTree(directory, DecodeU64(number), directory.id);
  if (Inode then; LoadFile(context, file, &then) != pb::FS_OK) return std::nullopt;
  return file;
}

std::optional<pb::FileRef> FindVirtualParent(const Inode& directory) {
  if (directory.snapshot == kSnapshotDirectory) return InTree(directory, 0, 0);
  if (directory.entered_at == directory.id) return InTree(directory, kSnapshotDirectory, 0);
  return std::nullopt;
}

}  // namespace openefs::metadata
