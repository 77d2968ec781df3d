// Places begin to move to other data nodes. A move is passed over if it was decided by an older
// membership, if another one of its group is under way, or if the node cannot take the place; the
// cluster map tells which were begun. FS_INVAL: too many at once.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct BeginMovesOp {
  using Request = pb::BeginMoves;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 4 * 256 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
