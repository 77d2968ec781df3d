// SETXATTR (RFC 8276 8.4.2). FS_EXIST, FS_NOXATTR, FS_PERM, FS_ACCESS, and those of CheckXattr.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/state/delegations.h"

namespace openefs::metadata {

struct SetXattrOp {
  using Request = pb::SetXattr;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsOfDelegations + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
