#include "metadata/ops/find_directories.h"

#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

constexpr int kMostNames = 32;
constexpr size_t kLongPathBytes = 1'024;

std::string DirectoryOf(const Transaction& txn, FileSystemId fs, InodeId id) {
  Inode at;
  if (!FindInode(txn, fs, id, &at)) return "";
  // A file with several names may have outlived that directory.
  if (!at.IsDirectory() && !FindInode(txn, fs, at.record.named_in(), &at)) return "";
  std::string path;
  for (int names = 0; at.id != kRootInode; ++names) {
    if (names == kMostNames || path.size() > kLongPathBytes) return "..." + path;
    path.insert(0, "/" + at.record.name_in_parent());
    at = MustLoad(txn, fs, at.record.parent());
  }
  return path.empty() ? "/" : path;
}

}  // namespace

pb::FsError FindDirectoriesOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  if (request.inodes_size() > kMaxFoundDirectories) return pb::FS_INVAL;
  pb::DirectoriesResult* found = result->mutable_directories();
  for (const InodeId id : request.inodes()) {
    found->add_paths(DirectoryOf(context.txn, request.fs_id(), id));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
