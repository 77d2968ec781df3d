// Stops writers and recalls some delegations. It is repeated until the phase is QUIESCED.
// FS_DELAY: another transfer is in the way. FS_ROFS: the shard is a replica.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct BeginTransferOp {
  using Request = pb::BeginTransfer;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
