// From now on this group of the metadata refuses commits of blobs whose fragments were placed by an
// older membership than the one named. So what it refers to on a placement group can be listed, and
// nothing older is added behind the list. FS_INVAL: too many at once.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct FencePlacementGroupsOp {
  using Request = pb::FencePlacementGroups;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 2 * 256 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
