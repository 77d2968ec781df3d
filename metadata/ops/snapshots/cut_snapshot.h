// Records a snapshot in a frozen shard, and thaws it.
// FS_EXPIRED: the freeze is over, or a transaction has not ended. FS_GRACE: a transfer runs.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CutSnapshotOp {
  using Request = pb::CutSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
