#include "metadata/ops/shards/fence_leg.h"

#include "metadata/ops/shards/find_leg.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {

pb::FsError FenceLegOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  if (!FindLeg(context.txn, context.fs_id, request.id()))
    Fence(context.txn, context.fs_id, request.id().transaction());
  pb::FindLeg find;
  *find.mutable_id() = request.id();
  return FindLegOp::Apply(context, find, result);
}

}  // namespace openefs::metadata
