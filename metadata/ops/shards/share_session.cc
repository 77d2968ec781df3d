#include "metadata/ops/shards/share_session.h"

#include "metadata/contract/client_id.h"
#include "metadata/rules.h"
#include "metadata/state/client_table.h"
#include "metadata/state/tunnel_clients.h"

namespace openefs::metadata {

pb::FsError ShareSessionOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  if (!ShareSession(context.txn, request.session_id())) return pb::FS_BADSESSION;
  if (request.callbacks() && context.environment.rules >= kRulesDelegations) {
    result->set_callback_slot(*TakeCallbackSlot(context.txn, request.session_id()));
  } else if (AskTunnelToReclaim(context, ClientOfSession(request.session_id()))) {
    result->mutable_session()->set_is_in_doubt(true);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
