// Proves that the group still serves the file system whose locks a front-end watches. The leader
// adds the changes from its memory (service/lock_changes.h).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct WatchLocksOp {
  using Request = pb::WatchLocks;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext&, const Request&, pb::OperationResult*) {
    return pb::FS_OK;
  }
};

}  // namespace openefs::metadata
