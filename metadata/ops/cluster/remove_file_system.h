// Takes a file system out of the cluster, for good. Its namespace was purged before
// (metadata/ops/maintenance/purge_file_system.h). One that is gone already is FS_OK.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct RemoveFileSystemOp {
  using Request = pb::RemoveFileSystem;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
