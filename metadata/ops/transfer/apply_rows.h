// Applies rows of an untrusted stream. It skips those up to the cursor and may stop early, so it is
// repeated until the cursor has reached its end.
// FS_INVAL: see TransferResult.problem. FS_DELAY: a blob has to be written anew.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ApplyRowsOp {
  using Request = pb::ApplyRows;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
