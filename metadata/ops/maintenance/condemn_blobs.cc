#include "metadata/ops/maintenance/condemn_blobs.h"

#include "common/limits.h"
#include "metadata/ops/maintenance/background.h"
#include "metadata/schema/blobs.h"

namespace openefs::metadata {

pb::FsError CondemnBlobsOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  if (request.blobs_size() > kMaxBatch) return pb::FS_INVAL;
  const auto now_ms = static_cast<uint64_t>(context.environment.wall_time_ns / 1'000'000);
  pb::CondemnBlobsResult* answer = result->mutable_condemn_blobs();
  for (const pb::BlobId& blob : request.blobs()) {
    const BlobId id = FromProto(blob);
    const bool too_old = now_ms > id.created_ms() + kBlobOrphanMs;
    answer->add_garbage(too_old && !BlobIsKnown(context.txn, id));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
