#include "metadata/ops/transfer/revert_rows.h"

#include "metadata/transfer/revert.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {

pb::FsError RevertRowsOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  return StepTransfer(context, request.number(), /*begins=*/false, result, [&](auto& state) {
    if (state.phase() < pb::TransferState::REVERTING) return pb::FS_DELAY;
    if (state.phase() > pb::TransferState::REVERTING) return pb::FS_OK;
    return RevertSomeRows(context, context.fs_id, &state);
  });
}

}  // namespace openefs::metadata
