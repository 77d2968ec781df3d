// Creates, changes or removes a quota in shard 0. FS_NOT_SAME: it may have changed since it was
// read. FS_RESOURCE: there are kMaxQuotas. FS_INVAL, and the errors of CheckQuotasWritable.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PutQuotaOp {
  using Request = pb::PutQuota;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
