// Reviews blocks of the pack queue, and continues the scan that fills it
// (metadata/schema/packing.h). Blocks beyond the budget of an entry stay as they are.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct TendPackQueueOp {
  using Request = pb::TendPackQueue;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
