// In shard 0: chooses the number of a snapshot and freezes, or takes it if there is no other shard.
// FS_EXIST (name), FS_DQUOT (too many), FS_DELAY (frozen for another one), FS_GRACE (a transfer
// runs), FS_INVAL, and those of CheckName.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct BeginSnapshotOp {
  using Request = pb::BeginSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
