// COPY (RFC 7862 15.2) within one shard. It does one step, and the client continues after a short
// count. Errors of LoadSharing and ApplyShareStep.
#pragma once

#include "metadata/ops/io/file_data.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CopyRangeOp {
  using Request = pb::CopyRange;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsToChangeData + kRowsOfDenials;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
