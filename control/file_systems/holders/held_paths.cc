#include "control/file_systems/holders/held_paths.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/snapshots.h"
#include "control/file_systems/transfer/path_finder.h"

namespace openefs::control {
namespace {

// Those of the live tree, or of one snapshot.
struct HeldFiles {
  std::string snapshot_name;
  std::set<InodeId> inodes;
};

absl::Status AddHeldPaths(metadata::MetadataClient& client, FileSystemId fs, uint64_t snapshot,
                          const HeldFiles& files, std::map<uint64_t, HeldPath>* paths) {
  PathFinder finder(&client, fs, snapshot == 0 ? metadata::kLiveState : snapshot);
  PathFinder::Searches searches;
  for (const InodeId inode : files.inodes) {
    const std::string key = metadata::MakeChangeKey(metadata::ChangeTag::kInode, inode);
    OPENEFS_ASSIGN_OR_RETURN(const std::string row, finder.ReadRow(key));
    pb::InodeRecord record;
    if (!record.ParseFromString(row)) return absl::InternalError("a malformed inode");
    if (record.nlink() == 0) continue;
    (*paths)[FileIdOf(inode, snapshot)].deleted = false;
    searches[inode].named_in = record.named_in();
  }
  OPENEFS_RETURN_IF_ERROR(finder.FindNames(&searches));
  const std::string root =
      snapshot == 0 ? "" : absl::StrCat("/", kSnapshotDirectoryName, "/", files.snapshot_name);
  for (const auto& [inode, search] : searches) {
    const auto name = metadata::ParseChangeKey(search.key);
    if (!name.has_value()) continue;
    OPENEFS_ASSIGN_OR_RETURN(const std::string path,
                             finder.PathOf(name->inode, search.entry.name()));
    if (!path.empty()) (*paths)[FileIdOf(inode, snapshot)].path = root + path;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::map<uint64_t, HeldPath>> FindHeldPaths(
    metadata::MetadataClient& client, FileSystemId fs, const std::vector<pb::Holding>& holdings) {
  std::map<uint64_t, HeldPath> paths;
  std::map<uint64_t, HeldFiles> by_snapshot;
  for (const pb::Holding& holding : holdings) {
    const pb::FileRef& file = holding.file();
    paths[FileIdOf(file)].deleted = true;
    if (file.snapshot() != 0 && holding.snapshot_name().empty()) continue;
    HeldFiles& files = by_snapshot[file.snapshot()];
    files.snapshot_name = holding.snapshot_name();
    files.inodes.insert(file.inode());
  }
  for (const auto& [snapshot, files] : by_snapshot) {
    const absl::Status added = AddHeldPaths(client, fs, snapshot, files, &paths);
    const bool snapshot_is_gone = snapshot != 0 && absl::IsNotFound(added);
    if (!added.ok() && !snapshot_is_gone) return added;
  }
  return paths;
}

}  // namespace openefs::control
