// DEALLOCATE (RFC 7862 15.4) punches a hole and keeps the size. Over many extents it takes several
// entries and, like a long WRITE, may be seen half done. Errors of LoadForSpaceChange.
#pragma once

#include "metadata/ops/io/file_data.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DeallocateOp {
  using Request = pb::Deallocate;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsToChangeData;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
