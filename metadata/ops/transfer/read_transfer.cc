#include "metadata/ops/transfer/read_transfer.h"

#include "metadata/rules.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {

pb::FsError ReadTransferOp::Apply(OperationContext& context, const Request&,
                                  pb::OperationResult* result) {
  const pb::FsError error = ReportTransfer(context, result);
  if (error == pb::FS_OK && context.environment.rules >= kRulesPackedTransfers)
    result->mutable_transfer()->set_takes_packs(true);
  if (error == pb::FS_OK && context.environment.rules >= kRulesAcls)
    result->mutable_transfer()->set_takes_acls(true);
  return error;
}

}  // namespace openefs::metadata
