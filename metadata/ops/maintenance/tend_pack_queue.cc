#include "metadata/ops/maintenance/tend_pack_queue.h"

#include "metadata/schema/packing.h"
#include "metadata/state/budget.h"

namespace openefs::metadata {

pb::FsError TendPackQueueOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult*) {
  if (request.scan()) ContinuePackScan(context.txn, request.fs_id());
  for (const InodeId block : request.blocks()) {
    if (MustPause(context)) break;
    ReviewPackBlock(context.txn, request.fs_id(), block, context.environment.WallMs());
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
