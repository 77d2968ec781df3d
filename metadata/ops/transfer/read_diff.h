// A page of the rows in which two states differ. Under a pin the live state is what clients see.
// FS_NOENT: no such snapshot. FS_STALE: no such file system. FS_INVAL: no such cursor.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadDiffOp {
  using Request = pb::ReadDiff;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
