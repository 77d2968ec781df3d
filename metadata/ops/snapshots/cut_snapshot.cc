#include "metadata/ops/snapshots/cut_snapshot.h"

#include "metadata/schema/keys.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError CutSnapshotOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  const uint64_t number = request.snapshot().number();
  std::optional<pb::SnapshotRecord> snapshot = FindSnapshot(context.txn, fs, number);
  if (!snapshot.has_value()) {
    const pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
    const bool has_legs = !KeysUnder(context.txn, keys::Prefix(fs, KeyTag::kLeg), 1).empty();
    if (!IsFrozenFor(head, number) || has_legs) return pb::FS_EXPIRED;
    if (head.transferring() && !request.ends_transfer()) return pb::FS_GRACE;
    snapshot = request.snapshot();
    CutSnapshot(context, fs, &*snapshot);
  }
  if (snapshot->state() == pb::SnapshotRecord::DELETING) return pb::FS_EXPIRED;
  *result->mutable_snapshots()->add_snapshots() = *snapshot;
  return pb::FS_OK;
}

}  // namespace openefs::metadata
