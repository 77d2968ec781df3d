// Labels one inode while it and its directory are locked. The label follows from the rows alone, so
// a late or repeated request does no harm. FS_NOENT, FS_STALE, FS_NOTDIR.
// The result is the file that had the name.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct LabelInodeOp {
  using Request = pb::LabelInode;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
