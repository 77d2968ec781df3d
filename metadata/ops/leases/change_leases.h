// A front-end registers opens, returns leases and requests others: proto/inode_lease.proto.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ChangeLeasesOp {
  using Request = pb::ChangeLeases;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
