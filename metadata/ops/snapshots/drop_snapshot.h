// Makes a snapshot unreadable, or ends the attempt to take it. The result has its record, if any.
// FS_LOCKS_HELD: it is pinned.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DropSnapshotOp {
  using Request = pb::DropSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
