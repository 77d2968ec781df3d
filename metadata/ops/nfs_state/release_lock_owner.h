// RELEASE_LOCKOWNER (RFC 7530 16.37).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Forgets a lock-owner, known or not. Errors: FS_LOCKS_HELD; FS_RESOURCE if it has lock states on
// more than kMaxFilesToRelease files.
struct ReleaseLockOwnerOp {
  static constexpr size_t kMaxFilesToRelease = 1'024;

  using Request = pb::ReleaseLockOwner;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
