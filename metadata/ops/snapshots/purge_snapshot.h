// Frees some versions of a dropped snapshot, and at last its record. It does nothing while an
// earlier one is waiting for that.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PurgeSnapshotOp {
  using Request = pb::PurgeSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
