#include "metadata/ops/nfs_state/free_stateid.h"

#include "metadata/state/delegation_table.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// 18.38.3: the client takes leave of one that was revoked.
pb::FsError FreeDelegation(OperationContext& context, const pb::Stateid& stateid) {
  Delegation delegation;
  const pb::FsError error = FindDelegation(context, stateid, &delegation);
  if (error != pb::FS_DELEG_REVOKED) return error == pb::FS_OK ? pb::FS_LOCKS_HELD : error;
  RemoveDelegation(context.txn, delegation);
  return pb::FS_OK;
}

}  // namespace

pb::FsError FreeStateidOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult*) {
  if (IsDelegationStateid(request.stateid())) return FreeDelegation(context, request.stateid());
  HeldState state;
  pb::FsError error = FindState(context, request.stateid(), &state);
  if (error != pb::FS_OK) return error;
  // 18.38.3: what still stands for an open or a range cannot be freed.
  if (state.record.kind() == pb::StateRecord::OPEN || state.record.lock_count() > 0) {
    return pb::FS_LOCKS_HELD;
  }
  RemoveLockState(context, state);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
