// Charges the next inodes of a shard to their users and groups. It changes no versioned row, so it
// also runs under a pin. FS_STALE: the shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CountOwnersOp {
  using Request = pb::CountOwners;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
