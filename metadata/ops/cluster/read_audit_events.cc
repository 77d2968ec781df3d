#include "metadata/ops/cluster/read_audit_events.h"

namespace openefs::metadata {

pb::FsError ReadAuditEventsOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  if (!request.account().empty() && request.account().size() != kAuditAccountBytes)
    return pb::FS_INVAL;
  *result->mutable_audit_events() = ReadAuditPage(context.txn, request);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
