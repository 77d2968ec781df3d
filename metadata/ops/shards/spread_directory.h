// From now on the current directory takes no new names: its parts do (metadata/state/parts.h),
// which the transaction has made on its way here. FS_NOTSUPP: the directory cannot have parts.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SpreadDirectoryOp {
  using Request = pb::SpreadDirectory;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
