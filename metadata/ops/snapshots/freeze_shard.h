// Makes changes of files wait, and lists participants of transactions that have to end before the
// cut. A number freezes only once. FS_EXPIRED: its freeze is over.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FreezeShardOp {
  using Request = pb::FreezeShard;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
