// A front-end that did not make a session serves it. So the others know that they may miss requests
// of its slots. FS_BADSESSION: there is none.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ShareSessionOp {
  using Request = pb::ShareSession;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
