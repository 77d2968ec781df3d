#include "metadata/ops/nfs_state/deleg_return.h"

#include "metadata/rules.h"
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

void ReturnRevokedDelegations(OperationContext& context, const pb::SegmentRequest& request) {
  if (context.environment.rules < kRulesStaleOrphans) return;
  for (const pb::Operation& operation : request.operations()) {
    if (!operation.has_deleg_return()) continue;
    Delegation delegation;
    const pb::Stateid& stateid = operation.deleg_return().stateid();
    if (FindDelegation(context, stateid, &delegation) == pb::FS_DELEG_REVOKED)
      EndDelegation(context, delegation.id);
  }
}

}  // namespace openefs::metadata
