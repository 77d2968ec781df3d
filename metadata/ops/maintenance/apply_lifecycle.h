// One step of a file system's life cycle. Each file is judged anew by the group's policy and time,
// so a late or repeated request does no harm. FS_STALE: no such file system. FS_INVAL: too many
// files.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ApplyLifecycleOp {
  using Request = pb::ApplyLifecycle;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 16 * kMaxLifecycleFiles;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
