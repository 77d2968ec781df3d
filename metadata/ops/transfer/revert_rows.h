// Returns some live rows to the base of the transfer. It is repeated while the phase is REVERTING.
// FS_NOENT: the base does not exist.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct RevertRowsOp {
  using Request = pb::RevertRows;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
