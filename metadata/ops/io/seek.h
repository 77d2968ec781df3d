// SEEK (RFC 7862 15.11): the next data or hole of the current file in whole blocks, or where to
// resume a long search. FS_NXIO, and those of CheckMayReadData.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/schema/extents.h"

namespace openefs::metadata {

struct SeekOp {
  using Request = pb::Seek;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMaxExtentsPerRead + kRowsOfDenials + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
