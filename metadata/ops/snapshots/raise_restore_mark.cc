#include "metadata/ops/snapshots/raise_restore_mark.h"

#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError RaiseRestoreMarkOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  if (request.from() <= head.restore_mark() && head.restore_mark() < request.to()) {
    head.set_restore_mark(request.to());
    StoreSnapshotHead(context.txn, fs, head);
  }
  *result->mutable_snapshots()->mutable_head() = head;
  return pb::FS_OK;
}

}  // namespace openefs::metadata
