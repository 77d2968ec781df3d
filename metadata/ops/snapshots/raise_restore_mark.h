// Remembers the progress of a restore beside the files that it has written.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct RaiseRestoreMarkOp {
  using Request = pb::RaiseRestoreMark;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
