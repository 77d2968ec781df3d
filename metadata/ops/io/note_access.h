// Tells the life cycle that files were read. Nothing that a client can see changes, atime neither.
// Files that are gone are passed over. FS_INVAL: too many.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct NoteAccessOp {
  using Request = pb::NoteAccess;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 16 * kMaxLifecycleFiles;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
