// Shows a snapshot that all shards have cut. In shard 0 this is the commit point.
// FS_EXPIRED: it was dropped.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PublishSnapshotOp {
  using Request = pb::PublishSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
