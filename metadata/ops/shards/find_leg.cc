#include "metadata/ops/shards/find_leg.h"

#include "metadata/state/shard_table.h"

namespace openefs::metadata {

pb::FsError FindLegOp::Apply(OperationContext& context, const Request& request,
                             pb::OperationResult* result) {
  if (!IsShardInUse(context.txn, context.fs_id)) return pb::FS_STALE;
  pb::LegResult* found = result->mutable_leg();
  if (auto leg = FindLeg(context.txn, context.fs_id, request.id()))
    *found->mutable_leg() = *std::move(leg);
  found->set_fenced(IsFenced(context.txn, context.fs_id, request.id().transaction()));
  return pb::FS_OK;
}

}  // namespace openefs::metadata
