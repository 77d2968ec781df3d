// Paths of directories for "top directories"; permissions are not asked. FS_INVAL: too many.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FindDirectoriesOp {
  using Request = pb::FindDirectories;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 34 * kMaxFoundDirectories;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
