#include "metadata/ops/maintenance/fence_placement_groups.h"

#include "metadata/schema/keys.h"
#include "metadata/state/placement_table.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

pb::FsError FencePlacementGroupsOp::Apply(OperationContext& context, const Request& request,
                                          pb::OperationResult*) {
  if (request.fences_size() > kMaxMovesPerEntry) return pb::FS_INVAL;
  for (const pb::FencePlacementGroups::Fence& fence : request.fences()) {
    const std::string key = keys::PlacementFence(fence.placement_group());
    pb::PlacementFenceRecord record;
    if (context.txn.GetRecord(key, &record) && record.membership() >= fence.membership()) continue;
    record.set_membership(fence.membership());
    context.txn.PutRecord(key, record);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
