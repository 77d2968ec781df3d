// Which delegations are to be given back now, for front-ends that call the clients. One whose time
// is over is not listed any more: the next change of its file revokes it.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

struct ListRecallsOp {
  using Request = pb::ListRecalls;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 2 * kMaxListedRecalls + kFewRows;
  static constexpr uint32_t kSinceRules = kRulesDelegations;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
