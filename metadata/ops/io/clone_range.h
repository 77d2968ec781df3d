// CLONE (RFC 7862 15.13) is atomic: it takes one step, or it is staged
// (metadata/schema/staged_clone.h). Errors of LoadSharing and ApplyShareStep. FS_INVAL: the ranges
// are unaligned or overlap; a long clone does not append, or one of its files has changed.
#pragma once

#include "metadata/ops/io/file_data.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CloneRangeOp {
  using Request = pb::CloneRange;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr bool kKeepsChangesOnError = true;  // its progress, or that it was abandoned
  static constexpr uint64_t kMaxRows = kRowsToChangeData + kRowsOfDenials;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
