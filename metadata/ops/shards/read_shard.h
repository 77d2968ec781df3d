// What the job tend_shards has to know of a shard. FS_STALE: the shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadShardOp {
  using Request = pb::ReadShard;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
