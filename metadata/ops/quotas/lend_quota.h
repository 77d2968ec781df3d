// Shard 0 enters the shards' reports into a quota's ledger, and grants what one of them needs if
// the limit allows it. FS_INVAL, and the errors of CheckQuotasWritable.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct LendQuotaOp {
  using Request = pb::LendQuota;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
