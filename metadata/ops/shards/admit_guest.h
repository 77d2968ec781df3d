// Makes a session known in a shard other than shard 0 (metadata/state/guest_table.h).
// FS_NOT_SAME: guests were dismissed since the caller asked shard 0, perhaps this one. So a session
// that has ended never comes back without its slots. FS_DELAY: there is no room. FS_STALE: the
// shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct AdmitGuestOp {
  using Request = pb::AdmitGuest;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
