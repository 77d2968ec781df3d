#include "metadata/ops/shards/find_directories.h"

#include "common/shards.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

constexpr int kMostNames = 32;
constexpr size_t kLongPathBytes = 1'024;

struct Path {
  std::string names = "";
  InodeId below = 0;  // not 0: a directory of another shard, in which the names begin
};

Path DirectoryOf(const Transaction& txn, FileSystemId fs, InodeId id) {
  Inode at;
  if (!FindInode(txn, fs, id, &at)) return {};
  std::string path;
  for (int names = at.IsDirectory() ? 0 : -1; at.id != kRootInode; ++names) {
    if (names == kMostNames || path.size() > kLongPathBytes) return {"..." + path};
    if (at.IsDirectory()) path.insert(0, "/" + at.record.name_in_parent());
    const InodeId above = at.IsDirectory() ? at.record.parent() : at.record.named_in();
    if (ShardIdOfInode(fs, above) != fs) return {path, above};
    // A file with several names may have outlived that directory.
    if (!FindInode(txn, fs, above, &at)) return {};
  }
  return {path.empty() ? "/" : path};
}

}  // namespace

pb::FsError FindDirectoriesOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  if (request.inodes_size() > kMaxFoundDirectories) return pb::FS_INVAL;
  pb::DirectoriesResult* found = result->mutable_directories();
  for (const InodeId id : request.inodes()) {
    Path path = DirectoryOf(context.txn, request.fs_id(), id);
    found->add_paths(std::move(path.names));
    if (IsSharded(request.fs_id())) found->add_below(path.below);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
