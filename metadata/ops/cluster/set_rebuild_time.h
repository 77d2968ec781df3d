// How long a data node may be silent before what it had is rebuilt on others. FS_INVAL: shorter
// than a restart takes, or longer than a year.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SetRebuildTimeOp {
  using Request = pb::SetRebuildTime;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
