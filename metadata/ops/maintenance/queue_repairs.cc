#include "metadata/ops/maintenance/queue_repairs.h"

#include "metadata/ops/maintenance/background.h"
#include "metadata/rules.h"
#include "metadata/schema/blobs.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {

pb::FsError QueueRepairsOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  if (request.repairs_size() > kMaxBatch) return pb::FS_INVAL;
  for (const pb::QueueRepairs::Repair& repair : request.repairs()) {
    const BlobId id = FromProto(repair.id());
    const bool may_migrate = context.environment.rules >= kRulesMigration;
    if (may_migrate && !Serves(context, FileSystemOfBlob(context.txn, id))) return pb::FS_MOVED;
    QueueRepair(context.txn, id, repair.missing_mask());
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
