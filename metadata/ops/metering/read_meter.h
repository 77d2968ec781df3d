// A file system's usage and credits, and up to a day of its minutes. FS_STALE: it is not there.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadMeterOp {
  using Request = pb::ReadMeter;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 1'440 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
