// Switches `.snapshot` on or off in a shard.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SetSnapshotDirectoryOp {
  using Request = pb::SetSnapshotDirectory;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
