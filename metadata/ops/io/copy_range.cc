#include "metadata/ops/io/copy_range.h"

#include <algorithm>

#include "common/limits.h"
#include "metadata/ops/io/sharing.h"
#include "metadata/rules.h"

namespace openefs::metadata {

pb::FsError CopyRangeOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult* result) {
  Sharing sharing;
  pb::FsError error = LoadSharing(context, request.range(), &sharing);
  if (error != pb::FS_OK) return error;
  if (sharing.IsWithinOneFile()) return pb::FS_INVAL;  // RFC 7862 15.2.3
  if (sharing.range.count == 0) return pb::FS_OK;
  if (context.environment.rules >= kRulesSeekAndCopyBounds) {
    sharing.range.count = std::min(sharing.range.count, kMaxCopyBytes);
  }
  error = YieldDelegations(context, &sharing.target);
  if (error != pb::FS_OK) return error;
  return ApplyShareStep(context, PlanShareStep(context, sharing, 0, kShareStepBytes),
                        request.data_key(), &sharing, result->mutable_copy());
}

}  // namespace openefs::metadata
