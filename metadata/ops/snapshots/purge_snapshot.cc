#include "metadata/ops/snapshots/purge_snapshot.h"

#include <algorithm>

#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError PurgeSnapshotOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  const std::vector<pb::SnapshotRecord> all = LoadSnapshots(context.txn, fs);
  const auto asked = std::ranges::find(all, request.number(), &pb::SnapshotRecord::number);
  const auto next =
      std::ranges::find(all, pb::SnapshotRecord::DELETING, &pb::SnapshotRecord::state);
  bool is_gone = asked == all.end();
  if (!is_gone && asked == next)
    is_gone =
        PurgeSnapshot(context, fs, *asked, asked == all.begin() ? nullptr : &*std::prev(asked));
  result->mutable_purge()->set_more(!is_gone);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
