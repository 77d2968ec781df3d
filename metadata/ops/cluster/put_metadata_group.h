// Makes or changes the record of a placed group. FS_NOT_SAME: the record has another revision than
// the request names (0: there is none). FS_INVAL: no group can be so. FS_NOENT: not formatted yet.
// The first group is not placed: its record has no nodes and no revision, and says `crowded` alone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PutMetadataGroupOp {
  using Request = pb::PutMetadataGroup;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
