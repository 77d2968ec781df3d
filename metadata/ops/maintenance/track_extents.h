// Tracks the rows that a list has named (metadata/schema/relocation.h). Those that are gone are
// skipped. FS_INVAL: too many rows, or one that is no extent of the file system.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct TrackExtentsOp {
  using Request = pb::TrackExtents;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
