// RENEW (RFC 7530 16.28).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Whether there is such a client; naming it renews its lease. FS_STALE_CLIENTID: there is none.
struct CheckClientOp {
  using Request = pb::CheckClient;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
