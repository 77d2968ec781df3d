// CREATE (RFC 8881 18.4): a directory, symlink, FIFO, socket or device in the current directory; it
// becomes current. FS_BADTYPE, FS_PERM (a device, and not root), FS_EXIST, FS_INVAL and
// FS_NAMETOOLONG (symlink target), and those of CreateEntry.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CreateOp {
  using Request = pb::Create;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 1'000 + kFewRows;  // the directories above a new one
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
