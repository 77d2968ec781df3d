// Files that the policy sends to another class now, for APPLY_LIFECYCLE. It reads only the ranges
// of the index that are due, so its cost does not depend on how many files there are.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListDueFilesOp {
  using Request = pb::ListDueFiles;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 2 * kMaxLifecycleFiles + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
