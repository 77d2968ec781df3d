// Updates a shard's copy of a quota unless that is newer, and recalls unused grants. The result is
// the quota's status afterwards. FS_INVAL, and the errors of CheckQuotasWritable.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SyncQuotaOp {
  using Request = pb::SyncQuota;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
