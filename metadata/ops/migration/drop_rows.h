// Removes a batch of what a migration that is decided has left in this group: the notes of changed
// rows, and all rows of a file system that is GONE. The result says whether there is more. The
// record of its residence stays for ever, so that no late request takes it for one that is deleted.
// FS_STALE: the group has not heard the decision of that migration.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DropRowsOp {
  using Request = pb::DropRows;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
