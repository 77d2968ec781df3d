// Takes a file system out of the cluster, for good. Its namespace was purged before
// (metadata/ops/maintenance/purge_file_system.h). One that is gone already is FS_OK.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

struct RemoveFileSystemOp {
  using Request = pb::RemoveFileSystem;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint32_t kSinceRules = kRulesRecords;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
