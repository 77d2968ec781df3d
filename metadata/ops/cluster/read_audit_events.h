// Reads one page of the audit log. FS_INVAL: the account is malformed.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/state/audit_table.h"

namespace openefs::metadata {

struct ReadAuditEventsOp {
  using Request = pb::ReadAuditEvents;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 3 * kAuditPageEvents + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
