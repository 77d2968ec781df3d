#include "metadata/ops/maintenance/finish_repair.h"

#include "metadata/ops/maintenance/background.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

constexpr size_t kIdBytes = 4 + 16;  // what was missing, blob

}  // namespace

pb::FsError FinishRepairOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  if (!IsQueueKey(request.key(), KeyTag::kRepairOrder, kIdBytes)) return pb::FS_INVAL;
  KeyReader key(request.key());
  key.SkipPrefix();
  (void)key.U32();  // more may have been found missing since
  FinishRepair(context.txn, key.Blob(), request.repaired_mask());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
