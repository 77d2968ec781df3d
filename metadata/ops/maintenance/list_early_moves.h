// Files that could leave Standard before their time, for APPLY_LIFECYCLE. A list looks at one page
// of one source, and names its files that have enough data in Standard.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListEarlyMovesOp {
  using Request = pb::ListEarlyMoves;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 2 * kMaxLifecycleFiles + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
