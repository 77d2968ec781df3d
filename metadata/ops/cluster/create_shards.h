// Notes a Max I/O file system in the cluster state, with one shard in each of the groups given. The
// result is shard 0. Errors as CreateFileSystemOp; FS_INVAL also for a wrong number of shards.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CreateShardsOp {
  using Request = pb::CreateShards;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
