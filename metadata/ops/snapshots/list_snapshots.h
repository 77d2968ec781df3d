// The head and all snapshots of a shard.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListSnapshotsOp {
  using Request = pb::ListSnapshots;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
