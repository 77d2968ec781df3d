// Replaces the defaults of a shard. Existing directories stay as they are. FS_INVAL, FS_STALE.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

struct PutDefaultQuotasOp {
  using Request = pb::PutDefaultQuotas;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static constexpr uint32_t kSinceRules = kRulesDefaultQuotas;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
