// Makes the root directory of a new file system. FS_EXIST: it is there. FS_INVAL: fs_id 0.
// A shard gets its own record too, and only shard 0 a root. A shard that is there is no error.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FormatFileSystemOp {
  using Request = pb::FormatFileSystem;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
