#include "metadata/ops/transfer/read_diff.h"

#include "metadata/contract/change_rows.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/shard_table.h"
#include "metadata/transfer/diff.h"

namespace openefs::metadata {
namespace {

bool SnapshotHasUuid(const OperationContext& context, uint64_t number, const std::string& uuid) {
  if (uuid.empty() || number == kEmptyState) return true;
  const auto snapshot = FindSnapshot(context.txn, context.fs_id, number);
  return snapshot.has_value() && snapshot->uuid() == uuid;
}

}  // namespace

pb::FsError ReadDiffOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  if (!IsFormatted(context.txn, context.fs_id)) return pb::FS_STALE;
  if (!IsChangeCursor(request.after()) || !IsChangeCursor(request.end())) return pb::FS_INVAL;
  if (!SnapshotHasUuid(context, request.from(), request.from_uuid()) ||
      !SnapshotHasUuid(context, request.to(), request.to_uuid()))
    return pb::FS_NOENT;
  pb::ReadDiff read = request;
  const uint64_t pin = LoadSnapshotHead(context.txn, context.fs_id).pin();
  if (pin != 0 && read.from() == kLiveState) read.set_from(pin);
  if (pin != 0 && read.to() == kLiveState) read.set_to(pin);
  return DiffStates(context.txn, context.fs_id, read, result->mutable_diff());
}

}  // namespace openefs::metadata
