// Points inline extents at a blob that has their bytes, all of them or none. WriteResult.kept_blob
// says whether the blob is used; one that is not goes to the collect queue. FS_INVAL: the blob is
// empty or too long, or the extents are too many or not in order.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CommitPackOp {
  using Request = pb::CommitPack;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
