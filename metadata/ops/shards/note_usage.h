// Tells a shard what the others of its file system hold. FS_STALE: the shard is gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct NoteUsageOp {
  using Request = pb::NoteUsage;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
