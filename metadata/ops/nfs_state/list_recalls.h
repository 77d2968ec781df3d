// Which delegations are to be given back now, for front-ends that call the clients. One whose time
// is over is not listed any more: the next change of its file revokes it. With `held_by`, which
// delegations one client holds, for a front-end that wants them back because rights have changed.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {

struct ListRecallsOp {
  using Request = pb::ListRecalls;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 3 * uint64_t{kMaxDelegationsPerClient} + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
