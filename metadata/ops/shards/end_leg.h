// Does to the inodes that a leg has locked what its transaction's verdict says, and unlocks them.
// The caller ends the legs of a transaction in their order. A leg that is not there has ended
// before. FS_INVAL: the verdict does not fit the inodes. FS_STALE: the shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct EndLegOp {
  using Request = pb::EndLeg;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsToFree + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
