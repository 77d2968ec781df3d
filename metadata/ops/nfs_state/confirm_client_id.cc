#include "metadata/ops/nfs_state/confirm_client_id.h"

#include <optional>

#include "metadata/state/client_table.h"
#include "metadata/state/file_audit.h"
#include "metadata/state/replay_key.h"

namespace openefs::metadata {
namespace {

// What was asked from the old address is not asked again from the new one.
void Move(OperationContext& context, pb::ClientRecord* client) {
  AddClientOfAddress(context.txn, client->next_replay_address());
  DropClientOfAddress(context.txn, client->replay_address(), context.environment.rules);
  client->set_replay_address(client->next_replay_address());
  client->clear_next_replay_address();
}

}  // namespace

pb::FsError ConfirmClientIdOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  std::optional<pb::ClientRecord> client = FindMinorZeroClient(context.txn, request.client_id());
  if (!client.has_value() || request.verifier() == 0) return pb::FS_STALE_CLIENTID;
  const bool is_next = request.verifier() == client->to_confirm();
  const bool is_repeated = request.verifier() == client->confirmed_by();
  if (!is_next && !is_repeated) return pb::FS_STALE_CLIENTID;
  if (client->uid() != context.credentials.uid()) return pb::FS_CLID_INUSE;
  context.client_id = client->client_id();
  if (!is_next) return pb::FS_OK;
  if (client->confirmed()) {
    Move(context, &*client);
  } else {
    const std::optional<pb::NameClash> clash = ConfirmIncarnation(context, &*client);
    if (clash.has_value()) *result->mutable_name_clash() = *clash;
    AddClientOfAddress(context.txn, client->replay_address());
    AuditClient(context, pb::FileAuditEvent::MOUNT, *client);
  }
  client->set_confirmed_by(request.verifier());
  client->set_to_confirm(0);
  PutClient(context.txn, *client);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
