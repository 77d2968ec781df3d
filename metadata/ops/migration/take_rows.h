// Writes the next batch of a file system that arrives, and answers with how far it has come. Any
// other batch changes nothing and is no error. With the last one the file system has ARRIVED.
//   FS_NOTSUPP   The old group has newer rules.
//   FS_NOT_SAME  The times of the two groups are too far apart.
//   Otherwise as TakeMovedRow (metadata/migration/moved_rows.h).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct TakeRowsOp {
  using Request = pb::TakeRows;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
