#include "metadata/ops/snapshots/set_snapshot_directory.h"

#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError SetSnapshotDirectoryOp::Apply(OperationContext& context, const Request& request,
                                          pb::OperationResult*) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  head.set_directory_disabled(!request.enabled());
  StoreSnapshotHead(context.txn, fs, head);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
