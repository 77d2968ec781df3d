#include "metadata/ops/io/allocate.h"

#include "common/limits.h"

namespace openefs::metadata {

pb::FsError AllocateOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult*) {
  Inode inode;
  const pb::FsError allowed =
      LoadForSpaceChange(context, request.stateid(), request.offset(), request.length(), &inode);
  if (allowed != pb::FS_OK) return allowed;
  const uint64_t end = request.offset() + request.length();
  if (end > kMaxFileBytes) return pb::FS_FBIG;
  if (pb::FsError error = YieldDelegations(context, &inode); error != pb::FS_OK) return error;
  return FinishDataChange(context, end, &inode);
}

}  // namespace openefs::metadata
