// Reads quotas with their usage in one shard. FS_INVAL: more than kMaxQuotasRead. FS_STALE: the
// shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadQuotasOp {
  using Request = pb::ReadQuotas;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
