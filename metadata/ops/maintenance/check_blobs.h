// Which of these blobs are referenced or wait to be collected? The others may still be committed:
// CONDEMN_BLOBS tells which are garbage. FS_INVAL: too many.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CheckBlobsOp {
  using Request = pb::CheckBlobs;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 4 * 4'096 + kFewRows;  // a batch
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
