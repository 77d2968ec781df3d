// CLOSEs that a leader answered early, and that may have been lost with it
// (metadata/service/early_answer.h).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Ends each open that still has exactly the stateid of its receipt. With another seqid its owner
// has opened the file again. FS_INVAL: too many receipts.
struct RepeatClosesOp {
  using Request = pb::RepeatCloses;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
