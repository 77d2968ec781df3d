#include "metadata/ops/audit/locate_directories.h"

#include <utility>

namespace openefs::metadata {

pb::FsError LocateDirectoriesOp::Apply(OperationContext& context, const Request& request,
                                       pb::OperationResult* result) {
  if (request.inodes_size() > kMaxFoundDirectories) return pb::FS_INVAL;
  pb::LocatedDirectories& located = *result->mutable_located_directories();
  for (const InodeId inode : request.inodes()) {
    pb::LocatedDirectories::Directory directory;
    directory.set_inode(inode);
    *directory.mutable_path() = FindAuditedPath(context.txn, context.fs_id, inode);
    if (directory.path().names().empty()) {
      const auto removal = FindDirectoryRemoval(context.txn, context.fs_id, inode);
      if (!removal) continue;
      *directory.mutable_path() = removal->path();
      directory.set_removed_ns(removal->time_ns());
    }
    *located.add_directories() = std::move(directory);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
