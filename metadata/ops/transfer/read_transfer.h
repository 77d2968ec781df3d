// The state of the last transfer, and the pin. FS_STALE: no such file system.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadTransferOp {
  using Request = pb::ReadTransfer;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
