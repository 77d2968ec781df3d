// DELEGRETURN (RFC 8881 18.6): a client gives back a delegation of the current file.
// FS_BAD_STATEID, FS_DELEG_REVOKED.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DelegReturnOp {
  using Request = pb::DelegReturn;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

// For a segment that ends at a stale handle before its DELEGRETURN. Linux forgets the delegation
// then, and would never free one that was revoked. It would search for it after every request.
void ReturnRevokedDelegations(OperationContext& context, const pb::SegmentRequest& request);

}  // namespace openefs::metadata
