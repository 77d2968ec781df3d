#include "metadata/ops/snapshots/note_data_key.h"

#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError NoteDataKeyOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  if (request.version() > head.newest_data_key()) {
    head.set_newest_data_key(request.version());
    StoreSnapshotHead(context.txn, fs, head);
  }
  *result->mutable_snapshots()->mutable_head() = head;
  return pb::FS_OK;
}

}  // namespace openefs::metadata
