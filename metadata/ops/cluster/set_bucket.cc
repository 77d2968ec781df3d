#include "metadata/ops/cluster/set_bucket.h"

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {

pb::FsError SetBucketOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult*) {
  pb::ClusterMap head;
  if (!context.txn.GetRecord(keys::ClusterMap(), &head)) return pb::FS_NOENT;
  if (head.bucket().membership() != request.membership()) return pb::FS_NOT_SAME;
  if (!head.has_bucket() && request.change() != pb::SetBucket::USE) return pb::FS_NOT_SAME;
  switch (request.change()) {
    case pb::SetBucket::USE:
    case pb::SetBucket::DRAIN:
      // Epochs only grow, so this exceeds the fences of every earlier bucket too.
      head.mutable_bucket()->set_membership(head.epoch() + 1);
      head.mutable_bucket()->set_draining(request.change() == pb::SetBucket::DRAIN);
      head.mutable_bucket()->clear_full_zones();
      break;
    case pb::SetBucket::NOTE_FULL:
      *head.mutable_bucket()->mutable_full_zones() = request.full_zones();
      break;
    case pb::SetBucket::REMOVE:
      if (!head.bucket().draining()) return pb::FS_INVAL;
      head.clear_bucket();
      break;
    default:
      return pb::FS_INVAL;
  }
  context.txn.PutRecord(keys::ClusterMap(), head);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
