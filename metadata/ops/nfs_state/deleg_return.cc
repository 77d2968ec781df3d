#include "metadata/ops/nfs_state/deleg_return.h"

#include "metadata/state/delegation_table.h"
#include "metadata/state/delegations.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {

pb::FsError DelegReturnOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult*) {
  if (!context.registers.has_current()) return pb::FS_NO_CURRENT_FILE;
  Delegation delegation;
  const pb::FsError error = FindDelegation(context, request.stateid(), &delegation);
  if (error != pb::FS_OK) return error;
  if (!SameFile(delegation.record.file(), context.registers.current())) return pb::FS_BAD_STATEID;
  EndDelegation(context, delegation.id);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
