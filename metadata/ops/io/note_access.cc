#include "metadata/ops/io/note_access.h"

#include "metadata/schema/lifecycle.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::FsError NoteAccessOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult*) {
  if (request.inodes_size() > kMaxLifecycleFiles) return pb::FS_INVAL;
  if (IsPinned(context.txn, request.fs_id()) &&
      !IsTieredReplica(LoadSnapshotHead(context.txn, request.fs_id()), context.environment.rules))
    return pb::FS_OK;
  for (const InodeId id : request.inodes()) {
    Inode inode;
    if (!FindInode(context.txn, request.fs_id(), id, &inode)) continue;
    if (NoteDataRead(DataOf(context, &inode))) StoreInode(context.txn, &inode);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
