// Takes a transfer into one of its last three phases. DONE may take several entries.
// FS_DELAY: the phase before it was not reached. FS_NOENT: the final pin does not exist.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct EndTransferOp {
  using Request = pb::EndTransfer;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
