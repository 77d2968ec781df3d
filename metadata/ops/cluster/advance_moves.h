// Places that move have finished a step, or go back. Steps that were finished before, by whoever,
// are passed over, as are groups that have changed since. FS_INVAL: too many at once.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct AdvanceMovesOp {
  using Request = pb::AdvanceMoves;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 4 * 256 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
