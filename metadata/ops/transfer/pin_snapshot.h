// Makes clients read a snapshot, so that a transfer can change the live rows.
// FS_NOENT: the pin or the base does not exist.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PinSnapshotOp {
  using Request = pb::PinSnapshot;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
