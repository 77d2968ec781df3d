// Fragments that were found missing or damaged are to be rebuilt. Blobs that no file uses are
// passed over. FS_INVAL: too many.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct QueueRepairsOp {
  using Request = pb::QueueRepairs;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
