#include "metadata/ops/nfs_state/exchange_id.h"

#include <optional>
#include <string>

#include "common/check.h"
#include "metadata/rules.h"
#include "metadata/state/client_table.h"
#include "metadata/state/limits.h"
#include "metadata/state/tunnel_clients.h"

namespace openefs::metadata {
namespace {

constexpr uint32_t kFirstSequence = 1;

void Answer(const OperationContext& context, const pb::ClientRecord& client,
            pb::OperationResult* result) {
  result->mutable_exchange_id()->set_client_id(client.client_id());
  result->mutable_exchange_id()->set_sequence_id(client.sequence_id());
  result->mutable_exchange_id()->set_confirmed(client.confirmed());
  result->mutable_exchange_id()->set_serves_minor_two(context.environment.rules >= kRulesMinorTwo);
}

// An unconfirmed client that takes the place of an older unconfirmed one (18.35.4 cases 1, 4, 5).
pb::FsError AddUnconfirmed(OperationContext& context, const pb::ExchangeId& request,
                           const std::string& owner_id, pb::OperationResult* result) {
  pb::ClientRecord client;
  client.set_owner_id(owner_id);
  client.set_has_tunnel_suffix(owner_id != request.owner_id());
  client.set_verifier(request.verifier());
  client.set_sequence_id(kFirstSequence);
  client.set_uid(context.credentials.uid());
  client.set_implementation(request.implementation());
  if (context.environment.rules >= kRulesNameClashes) client.set_address(request.address());
  pb::FsError error = InsertIncarnation(context, &client);
  if (error != pb::FS_OK) return error;
  Answer(context, client, result);
  return pb::FS_OK;
}

// 18.35.4 cases 6 to 9. Nothing of what may be updated is kept but the implementation's name.
pb::FsError Update(OperationContext& context, const pb::ExchangeId& request,
                   std::optional<pb::ClientRecord> confirmed, pb::OperationResult* result) {
  if (!confirmed.has_value()) return pb::FS_NOENT;
  if (confirmed->verifier() != request.verifier()) return pb::FS_NOT_SAME;
  if (confirmed->uid() != context.credentials.uid()) return pb::FS_PERM;
  confirmed->set_implementation(request.implementation());
  PutClient(context.txn, *confirmed);
  Answer(context, *confirmed, result);
  return pb::FS_OK;
}

}  // namespace

pb::FsError ExchangeIdOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  const size_t max_owner_bytes =
      context.environment.rules >= kRulesExports ? kMaxClientOwnerBytes : kMaxOwnerBytes;
  if (request.owner_id().empty() || request.owner_id().size() > max_owner_bytes ||
      request.implementation().size() > kMaxImplementationBytes ||
      request.address().size() > kMaxAddressBytes) {
    return pb::FS_INVAL;
  }
  const std::string owner_id = ChooseOwnerId(context, request);
  const pb::ClientOwnerRecord owner = FindOwner(context.txn, owner_id);
  std::optional<pb::ClientRecord> confirmed;
  if (owner.confirmed() != 0) {
    confirmed = FindClient(context.txn, owner.confirmed());
    OPENEFS_CHECK(confirmed.has_value());
  }
  if (request.update()) return Update(context, request, std::move(confirmed), result);
  if (!confirmed.has_value()) return AddUnconfirmed(context, request, owner_id, result);
  if (confirmed->uid() != context.credentials.uid()) {
    if (!MayBeTaken(context, *confirmed)) return pb::FS_CLID_INUSE;
    RemoveClient(context, confirmed->client_id());
    return AddUnconfirmed(context, request, owner_id, result);
  }
  if (confirmed->verifier() != request.verifier()) {
    // Case 5, the client restarted: its old state goes when the new incarnation is confirmed.
    return AddUnconfirmed(context, request, owner_id, result);
  }
  Answer(context, *confirmed, result);  // case 2
  return pb::FS_OK;
}

}  // namespace openefs::metadata
