// Changes what the cluster map says about the bucket. FS_NOT_SAME: another change came first.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SetBucketOp {
  using Request = pb::SetBucket;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
