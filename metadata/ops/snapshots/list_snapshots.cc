#include "metadata/ops/snapshots/list_snapshots.h"

#include "metadata/rules.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError ListSnapshotsOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotsResult* list = result->mutable_snapshots();
  *list->mutable_head() = LoadSnapshotHead(context.txn, fs);
  if (context.environment.rules >= kRulesFencedCopies) {
    list->set_rules(context.environment.rules);
    if (request.has_number()) {
      if (const auto snapshot = FindSnapshot(context.txn, fs, request.number()))
        *list->add_snapshots() = *snapshot;
      return pb::FS_OK;
    }
  }
  for (pb::SnapshotRecord& snapshot : LoadSnapshots(context.txn, fs))
    *list->add_snapshots() = std::move(snapshot);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
