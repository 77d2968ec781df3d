// Which of these blobs may be deleted? Those that this group does not know and will never refer to:
// they are older than kBlobOrphanMs by the group's own time. The time of the entry is in the log,
// so every later commit has a later one and is refused (WRITE_COMMIT). That is why it is a
// mutation; it writes nothing. A blob is garbage if every group says so. FS_INVAL: too many.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CondemnBlobsOp {
  using Request = pb::CondemnBlobs;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
