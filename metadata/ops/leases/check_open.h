// The checks of an OPEN for reading, for a front-end that makes the open itself.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

struct CheckOpenOp {
  using Request = pb::CheckOpen;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static constexpr uint32_t kSinceRules = kRulesLocalOpens;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
