#include "metadata/ops/maintenance/check_blobs.h"

#include "metadata/ops/maintenance/background.h"
#include "metadata/schema/blobs.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {

pb::FsError CheckBlobsOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  if (request.blobs_size() > kMaxBatch) return pb::FS_INVAL;
  pb::CheckBlobsResult* answer = result->mutable_check_blobs();
  for (const pb::BlobId& id : request.blobs()) {
    answer->add_known(BlobIsKnown(context.txn, FromProto(id)));
    const bool elsewhere = IsBlobElsewhere(context.txn, FromProto(id));
    answer->add_blob_lengths(elsewhere ? 0 : ReferencedBlobLength(context.txn, FromProto(id)));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
