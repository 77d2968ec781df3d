// OPEN_CONFIRM (RFC 7530 16.18).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Makes the first open of an owner usable. FS_BAD_STATEID: it is none.
struct OpenConfirmOp {
  using Request = pb::OpenConfirm;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
