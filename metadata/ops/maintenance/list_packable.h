// The bytes for one pack, from the idle files of the blocks that have waited for the idle time
// (metadata/schema/packing.h). FS_GRACE: a transfer is changing the file system.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListPackableOp {
  using Request = pb::ListPackable;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
