#include "metadata/ops/nfs_state/get_session.h"

#include <optional>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {

pb::FsError GetSessionOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  pb::SessionRecord session;
  if (!context.txn.GetRecord(keys::Session(request.session_id()), &session)) {
    return pb::FS_BADSESSION;
  }
  std::optional<pb::ClientRecord> client = FindClient(context.txn, session.client_id());
  // A migration drops a client's record before its sessions.
  if (!client.has_value() || !Serves(context, client->fs_id())) return pb::FS_MOVED;
  pb::SessionInfo* info = result->mutable_session();
  info->set_client_id(session.client_id());
  *info->mutable_fore_channel() = session.fore_channel();
  *info->mutable_back_channel() = session.back_channel();
  info->set_reclaim_complete(client->reclaim_complete());
  info->set_owner_id(client->owner_id());
  if (context.environment.rules >= kRulesExclusiveCreator) {
    info->set_client_instance(InstanceOf(*client));
  }
  info->set_is_in_doubt(IsInDoubt(context, *client));
  info->set_shared(session.shared());
  const pb::ClientDelegationsRecord held = CountDelegations(context.txn, session.client_id());
  info->set_delegations(held.held());
  info->set_revoked_delegations(held.revoked());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
