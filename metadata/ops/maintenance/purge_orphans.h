// Frees unlinked files that were kept long enough for clients that lost their state, some of the
// extents that truncations and removals of big files left behind, and opens and locks of clients
// that had more than one entry may remove.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PurgeOrphansOp {
  using Request = pb::PurgeOrphans;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
