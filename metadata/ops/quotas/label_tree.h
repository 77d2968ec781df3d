// One bounded step through the queue of directories whose entries lack their label
// (state/quota_trees.h). It ends at a directory with entries that need LabelInode. Errors as
// CheckQuotasWritable.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct LabelTreeOp {
  using Request = pb::LabelTree;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
