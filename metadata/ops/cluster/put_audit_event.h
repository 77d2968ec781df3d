// Adds an event to the audit log, or completes one. FS_INVAL: the event is malformed or too large.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/state/audit_table.h"

namespace openefs::metadata {

struct PutAuditEventOp {
  using Request = pb::PutAuditEvent;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
