// Tells a leg of a transaction, or whether it can still come. FS_STALE: the shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FindLegOp {
  using Request = pb::FindLeg;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
