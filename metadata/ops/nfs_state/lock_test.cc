#include "metadata/ops/nfs_state/lock_test.h"

#include <algorithm>

#include "metadata/state/client_table.h"
#include "metadata/state/inode.h"
#include "metadata/state/lock_table.h"
#include "metadata/state/share.h"

namespace openefs::metadata {

pb::FsError LockTestOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  Inode inode;
  pb::FsError error = LoadCurrent(context, &inode);
  if (error != pb::FS_OK) return error;
  error = RequireRegular(inode);
  if (error != pb::FS_OK) return error;
  ByteRange range;
  error = MakeByteRange(request.range(), &range);
  if (error != pb::FS_OK) return error;
  std::vector<HeldRange> ranges = RangesNear(context, range);
  // What a LOCK would push aside is not in the way.
  std::erase_if(ranges, [&](const HeldRange& held) {
    return held.client_id != context.client_id && IsLapsed(context, held.client_id);
  });
  absl::Span<const HeldRange> left = ranges;
  while (const HeldRange* held = NextConflict(&left, range, request.exclusive(), context.client_id,
                                              request.owner().owner())) {
    if (IsGone(context.txn, held->client_id)) continue;
    DescribeConflict(*held, result->mutable_conflict());
    return pb::FS_DENIED;
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
