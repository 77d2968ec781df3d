#include "metadata/ops/transfer/read_transfer.h"

#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {

pb::FsError ReadTransferOp::Apply(OperationContext& context, const Request&,
                                  pb::OperationResult* result) {
  return ReportTransfer(context, result);
}

}  // namespace openefs::metadata
