#include "metadata/ops/maintenance/track_extents.h"

#include "metadata/schema/relocation.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {

pb::FsError TrackExtentsOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  if (request.rows_size() > 2 * kRowsToTrack + int{kMaxExtentsPerEntry}) return pb::FS_INVAL;
  for (const std::string& row : request.rows()) {
    if (!MayHoldExtent(row) || KeyReader(row).U64() != request.fs_id()) return pb::FS_INVAL;
    TrackExtent(context.txn, row);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
