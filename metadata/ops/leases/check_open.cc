#include "metadata/ops/leases/check_open.h"

#include "metadata/ops/nfs_state/open.h"

namespace openefs::metadata {

pb::FsError CheckOpenOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult* result) {
  return CheckOpenForReading(context, request, result->mutable_open());
}

}  // namespace openefs::metadata
