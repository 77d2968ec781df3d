#include "metadata/ops/nfs_state/reclaim_complete.h"

#include <optional>
#include <utility>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/delegations.h"
#include "metadata/state/doubts.h"
#include "metadata/state/leased_opens.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// While it reclaims, Linux closes files and forgets delegations without a word. False: it has to
// pause, after it has ended at least one.
bool EndUnreclaimed(OperationContext& context, const pb::ClientRecord& client) {
  const Transaction& txn = context.txn;
  for (const uint64_t id : DelegationsOfClient(txn, client.client_id())) {
    if (LoadDelegation(txn, id).record.reclaimed_in() == client.sequence_id()) continue;
    EndDelegation(context, id);
    if (MustPause(context)) return false;
  }
  for (const uint64_t id : OpensOfClient(txn, client.client_id())) {
    const HeldState open = LoadState(txn, id);
    if (open.record.reclaimed_in() == client.sequence_id()) continue;
    if (!RemoveOpen(context, open, OpenEnd::kClosed) || MustPause(context)) return false;
  }
  return true;
}

pb::FsError CompleteReclaim(OperationContext& context, pb::ClientRecord client) {
  if (!EndUnreclaimed(context, client)) return GoOnLater(context);
  EndDoubt(context.txn, &client);
  PutClient(context.txn, client);
  // Rows that are left mean nothing without a client in doubt.
  if (!context.txn.Contains(keys::Doubts(client.fs_id())))
    (void)ForgetLostOpens(context, client.fs_id());
  return pb::FS_OK;
}

}  // namespace

pb::FsError ReclaimCompleteOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult*) {
  const uint64_t client_id = context.client_id != 0 ? context.client_id : request.client_id();
  std::optional<pb::ClientRecord> client = FindClient(context.txn, client_id);
  if (!client.has_value()) return pb::FS_STALE_CLIENTID;
  if (request.one_fs()) return pb::FS_OK;  // 18.51.3: of a file system that migrated; none does
  if (IsInDoubt(context, *client) && client->doubt().is_reclaiming())
    return CompleteReclaim(context, *std::move(client));
  if (client->reclaim_complete()) return pb::FS_COMPLETE_ALREADY;
  client->set_reclaim_complete(true);
  PutClient(context.txn, *client);
  if (context.environment.rules >= kRulesReclaimFirst) EndReclaim(context.txn, client_id);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
