#include "metadata/ops/transfer/read_diff.h"

#include "metadata/contract/change_rows.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/shard_table.h"
#include "metadata/transfer/diff.h"

namespace openefs::metadata {

pb::FsError ReadDiffOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  if (!IsFormatted(context.txn, context.fs_id)) return pb::FS_STALE;
  if (!IsChangeCursor(request.after()) || !IsChangeCursor(request.end())) return pb::FS_INVAL;
  pb::ReadDiff read = request;
  const uint64_t pin = LoadSnapshotHead(context.txn, context.fs_id).pin();
  if (pin != 0 && read.from() == kLiveState) read.set_from(pin);
  if (pin != 0 && read.to() == kLiveState) read.set_to(pin);
  return DiffStates(context.txn, context.fs_id, read, result->mutable_diff());
}

}  // namespace openefs::metadata
