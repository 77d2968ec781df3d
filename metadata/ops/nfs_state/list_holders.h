// The NFS clients of a file system, for operators. The leader adds the state of their leases.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// FS_STALE: there is no such file system. FS_INVAL: more ids than kMaxExamined.
struct ListHoldersOp {
  using Request = pb::ListHolders;
  // The clients of all file systems of a group are in one table.
  static constexpr int kMaxExamined = 2'048;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = uint64_t{8} * kMaxExamined + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
