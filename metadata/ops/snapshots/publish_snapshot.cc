#include "metadata/ops/snapshots/publish_snapshot.h"

#include "metadata/ops/namespace/directory.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError PublishSnapshotOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult*) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  std::optional<pb::SnapshotRecord> snapshot = FindSnapshot(context.txn, fs, request.number());
  if (!snapshot || snapshot->state() == pb::SnapshotRecord::DELETING) return pb::FS_EXPIRED;
  if (context.environment.rules >= kRulesFencedCopies && !request.name().empty() &&
      snapshot->name().empty()) {
    if (pb::FsError error = CheckName(request.name()); error != pb::FS_OK) return error;
    if (context.txn.Contains(keys::SnapshotName(fs, request.name()))) return pb::FS_EXIST;
    snapshot->set_name(request.name());
  }
  PublishSnapshot(context, fs, &*snapshot);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
