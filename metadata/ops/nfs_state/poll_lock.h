// Whether a LOCK that was denied would be granted now, for a front-end that tells the waiting
// client (server/nfs4/lock_notifier.h). It grants nothing.
#pragma once

#include "metadata/ops/nfs_state/lock_test.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PollLockOp {
  using Request = pb::PollLock;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = LockTestOp::kMaxRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
