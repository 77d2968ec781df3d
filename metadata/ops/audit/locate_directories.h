// The paths of directories that the segment's shard has, or whose removal is in its file audit log.
// Permissions are not checked. FS_INVAL: too many.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"
#include "metadata/state/file_audit_table.h"

namespace openefs::metadata {

struct LocateDirectoriesOp {
  using Request = pb::LocateDirectories;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = uint64_t{kMaxAuditedNames + 4} * kMaxFoundDirectories;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
