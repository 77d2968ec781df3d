// A page of the lock ranges, delegations or opens of one shard, for operators.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// FS_STALE: there is no such file system.
struct ListHoldingsOp {
  using Request = pb::ListHoldings;
  // Rows of an index. Those of other clients count too.
  static constexpr int kMaxExamined = 2'048;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = uint64_t{8} * kMaxExamined + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
