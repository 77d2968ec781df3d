// ALLOCATE (RFC 7862 15.1) extends the current file. It reserves nothing, because every write needs
// new space. FS_FBIG, and those of LoadForSpaceChange.
#pragma once

#include "metadata/ops/io/file_data.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct AllocateOp {
  using Request = pb::Allocate;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsToChangeData;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
