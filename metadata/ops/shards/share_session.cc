#include "metadata/ops/shards/share_session.h"

#include "metadata/rules.h"
#include "metadata/state/client_table.h"

namespace openefs::metadata {

pb::FsError ShareSessionOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  if (!ShareSession(context.txn, request.session_id())) return pb::FS_BADSESSION;
  if (request.callbacks() && context.environment.rules >= kRulesDelegations) {
    result->set_callback_slot(*TakeCallbackSlot(context.txn, request.session_id()));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
