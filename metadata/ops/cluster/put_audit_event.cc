#include "metadata/ops/cluster/put_audit_event.h"

namespace openefs::metadata {

pb::FsError PutAuditEventOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult*) {
  const pb::AuditEvent& event = request.event();
  if (event.id().size() != kAuditIdBytes || event.account().size() != kAuditAccountBytes ||
      event.record().size() > kMaxAuditRecordBytes ||
      !pb::AuditEvent::Stage_IsValid(event.stage())) {
    return pb::FS_INVAL;
  }
  StoreAuditEvent(context.txn, event, static_cast<uint64_t>(context.environment.wall_time_ns));
  return pb::FS_OK;
}

}  // namespace openefs::metadata
