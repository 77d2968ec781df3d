// What the cluster thinks of a data node.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// GONE is for ever, and the node's places are nobody's then. Errors: FS_NOENT (unknown node),
// FS_STALE (it is GONE), FS_NOTEMPTY (without it too few fragments would be left to read by),
// FS_INVAL.
struct SetNodeStatusOp {
  using Request = pb::SetNodeStatus;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kMostRows;  // all nodes, and all placement groups twice
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
