#include "control/file_systems/audit/audited_paths.h"

#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/core/records/system_client.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

// Pieces of one path. They are from different times, so they may even form a cycle.
constexpr int kMaxPathPieces = 64;

}  // namespace

absl::Status AuditedPaths::Locate(std::set<InodeId> bases) {
  for (int piece = 0; piece < kMaxPathPieces && !bases.empty(); ++piece) {
    std::erase_if(bases, [this](InodeId inode) { return !asked_.insert(inode).second; });
    InodesByShard at_home;
    for (const InodeId inode : bases) at_home[ShardIdOfInode(fs_, inode)].insert(inode);
    OPENEFS_RETURN_IF_ERROR(Ask(at_home));
    // The removal of a directory is logged where it ran, which is not always the directory's shard.
    InodesByShard elsewhere;
    for (const InodeId inode : bases) {
      if (located_.contains(inode)) continue;
      for (uint32_t shard = 0; shard < ShardCount(fs_); ++shard) {
        if (shard != ShardOf(inode)) elsewhere[ShardId(fs_, shard)].insert(inode);
      }
    }
    OPENEFS_RETURN_IF_ERROR(Ask(elsewhere));
    for (const InodeId inode : std::exchange(bases, {})) {
      const auto found = located_.find(inode);
      if (found != located_.end()) bases.insert(found->second.path().base());
    }
  }
  return absl::OkStatus();
}

std::string AuditedPaths::Complete(const pb::AuditedPath& path) const {
  std::string names = path.names();
  InodeId base = path.base();
  for (int piece = 0; piece < kMaxPathPieces; ++piece) {
    const auto found = located_.find(base);
    if (found == located_.end()) break;
    names.insert(0, found->second.path().names());
    base = found->second.path().base();
  }
  if (base != kRootInode) return kUnknownAncestors + names;
  return names.empty() ? "/" : names;
}

absl::Status AuditedPaths::Ask(const InodesByShard& wanted) {
  std::vector<pb::SegmentRequest> segments;
  for (const auto& [shard, inodes] : wanted) {
    pb::LocateDirectories* locate = nullptr;
    for (const InodeId inode : inodes) {
      if (locate == nullptr || locate->inodes_size() == kMaxFoundDirectories) {
        metadata::RouteToFileSystem(shard, &segments.emplace_back());
        locate = segments.back().add_operations()->mutable_locate_directories();
      }
      locate->add_inodes(inode);
    }
  }
  for (const auto& result :
       ExecuteEach(*client_, std::move(segments), {.timeout_ms = kFileAuditPatienceMs})) {
    if (!result.ok()) return metadata::NotFoundIfMissingFile(result.status());
    for (const auto& directory : result->located_directories().directories()) Remember(directory);
  }
  return absl::OkStatus();
}

// A directory that was restored may have been removed several times. The last time counts.
void AuditedPaths::Remember(const pb::LocatedDirectories::Directory& directory) {
  pb::LocatedDirectories::Directory& known = located_[directory.inode()];
  if (directory.removed_ns() >= known.removed_ns()) known = directory;
}

}  // namespace openefs::control
