// The places of a data node shall move to others, or no longer. FS_NOENT: no such node; FS_STALE:
// it is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DrainDataNodeOp {
  using Request = pb::DrainDataNode;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
