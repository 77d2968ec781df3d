// GETXATTR (RFC 8276 8.4.1). FS_NOXATTR, FS_ACCESS, and those of CheckXattr.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct GetXattrOp {
  using Request = pb::GetXattr;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
