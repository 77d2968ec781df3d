// The blobs of one placement group in the order of their ids, behind `after`. One that waits to be
// collected has length 0: nothing refers to it, and its fragments are up to the collector.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListPlacedBlobsOp {
  using Request = pb::ListPlacedBlobs;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
