// As FindLegOp, but a leg that has not come yet never will: that aborts its transaction.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FenceLegOp {
  using Request = pb::FenceLeg;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
