#include "control/file_systems/transfer/damaged_files.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/blob_ids.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/file_systems/snapshots/catalog.h"
#include "control/file_systems/transfer/path_finder.h"
#include "control/file_systems/transfer/shard_calls.h"
#include "metadata/contract/cuts.h"

namespace openefs::control {
namespace {

using metadata::ChangeTag;

// Follows the damaged extents of a file system from one state to the next.
class DamageWalk {
 public:
  DamageWalk(metadata::MetadataClient* client, FileSystemId fs,
             const std::function<bool(BlobId)>* is_unreadable)
      : client_(*client), fs_(fs), is_unreadable_(*is_unreadable) {}

  absl::Status MoveTo(uint64_t state) {
    for (uint32_t shard = 0; shard < ShardCount(fs_); ++shard)
      OPENEFS_RETURN_IF_ERROR(ApplyDiff(shard, state));
    state_ = state;
    return absl::OkStatus();
  }

  // Counts the damaged files of this state, and adds the paths of those that are new.
  absl::StatusOr<size_t> NameFiles(std::vector<std::string>* paths) {
    PathFinder finder(&client_, fs_, state_);
    PathFinder::Searches searches;
    std::set<InodeId> files;
    for (const auto& [key, extent] : damaged_) {
      const metadata::ChangeKey parsed =
          metadata::ParseChangeKey(key).value_or(metadata::ChangeKey());
      if (files.contains(parsed.inode)) continue;
      OPENEFS_ASSIGN_OR_RETURN(const std::string row, finder.ReadRow(metadata::MakeChangeKey(
                                                          ChangeTag::kInode, parsed.inode)));
      pb::InodeRecord file;
      if (!file.ParseFromString(row)) return absl::InternalError("a malformed inode");
      if (file.nlink() == 0 ||
          metadata::ExtentIsDead(file, parsed.number - extent.length(), extent))
        continue;
      files.insert(parsed.inode);
      if (named_.insert(parsed.inode).second) searches[parsed.inode].named_in = file.named_in();
    }
    OPENEFS_RETURN_IF_ERROR(finder.FindNames(&searches));
    for (const auto& [inode, search] : searches) {
      std::string path;
      if (const auto name = metadata::ParseChangeKey(search.key)) {
        OPENEFS_ASSIGN_OR_RETURN(path, finder.PathOf(name->inode, search.entry.name()));
      }
      paths->push_back(path.empty() ? absl::StrCat("(inode ", inode, ")") : path);
    }
    std::ranges::sort(*paths);
    return files.size();
  }

 private:
  absl::Status ApplyDiff(uint32_t shard, uint64_t state) {
    constexpr uint32_t kExtentsPerPage = 2'048;
    pb::Operation operation;
    pb::ReadDiff& read = *operation.mutable_read_diff();
    read.set_from(state_);
    read.set_to(state);
    read.set_after(metadata::MakeChangeKey(ChangeTag::kExtent, MakeInodeId(shard, 0)));
    read.set_end(metadata::MakeChangeKey(ChangeTag::kExtent, MakeInodeId(shard + 1, 0)));
    read.set_max_keys(kExtentsPerPage);
    for (const auto signal = std::make_shared<StopSignal>();;) {
      OPENEFS_ASSIGN_OR_RETURN(const pb::OperationResult page,
                               CallShard(client_, signal, ShardId(fs_, shard), operation));
      for (const pb::DiffResult::Row& row : page.diff().rows()) {
        pb::ExtentRecord extent;
        if (!extent.ParseFromString(row.value())) return absl::InternalError("a malformed extent");
        if (extent.lost() || (extent.has_blob() && is_unreadable_(FromProto(extent.blob().id())))) {
          damaged_[row.key()] = extent;
        } else {
          damaged_.erase(row.key());
        }
      }
      if (page.diff().last()) return absl::OkStatus();
      read.set_after(page.diff().next());
    }
  }

  metadata::MetadataClient& client_;
  const FileSystemId fs_;
  const std::function<bool(BlobId)>& is_unreadable_;
  uint64_t state_ = metadata::kEmptyState;
  std::map<std::string, pb::ExtentRecord> damaged_;  // by key
  std::set<InodeId> named_;
};

}  // namespace

absl::StatusOr<DamagedFiles> FindDamagedFiles(metadata::MetadataClient& client,
                                              const pb::EfsFileSystem& file_system,
                                              const std::function<bool(BlobId)>& is_unreadable) {
  DamageWalk walk(&client, file_system.fs_id(), &is_unreadable);
  DamagedFiles found;
  OPENEFS_RETURN_IF_ERROR(walk.MoveTo(metadata::kLiveState));
  OPENEFS_RETURN_IF_ERROR(walk.NameFiles(&found.paths).status());
  SnapshotCatalog catalog(&client, std::make_shared<StopSignal>(), file_system.account(),
                          file_system.id());
  OPENEFS_ASSIGN_OR_RETURN(std::vector<pb::EfsSnapshot> snapshots, catalog.List());
  std::ranges::sort(snapshots, std::greater<>(), &pb::EfsSnapshot::number);
  for (const pb::EfsSnapshot& snapshot : snapshots) {
    if (snapshot.state() != pb::EfsSnapshot::AVAILABLE) continue;
    OPENEFS_RETURN_IF_ERROR(walk.MoveTo(snapshot.number()));
    DamagedFiles::InSnapshot in{snapshot, 0, {}};
    OPENEFS_ASSIGN_OR_RETURN(in.files, walk.NameFiles(&in.paths));
    if (in.files > 0) found.snapshots.push_back(std::move(in));
  }
  return found;
}

}  // namespace openefs::control
