#include "metadata/state/guest_table.h"

#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_id.h"
#include "metadata/state/client_table.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {
namespace {

// Guests leave room for the clients of the group's other file systems.
constexpr uint64_t kMostClientsForGuests = kMaxClients / 4 * 3;
constexpr size_t kGuestsRemovedAtOnce = 256;

// No owner of a real client begins with a zero byte.
std::string OwnersIn(FileSystemId shard) { return '\0' + EncodeU64(shard); }

pb::FsError AddGuest(OperationContext& context, uint64_t id, uint64_t client_instance) {
  if (CountClients(context.txn) >= kMostClientsForGuests) return pb::FS_DELAY;
  pb::ClientRecord guest;
  guest.set_client_id(id);
  guest.set_owner_id(OwnersIn(context.fs_id) + EncodeU64(id));
  guest.set_confirmed(true);
  guest.set_fs_id(context.fs_id);
  if (context.environment.rules >= kRulesExclusiveCreator) guest.set_instance(client_instance);
  return AdoptClient(context, guest);
}

}  // namespace

pb::FsError AddGuestSession(OperationContext& context, const std::string& session_id,
                            uint64_t client_instance) {
  Transaction& txn = context.txn;
  const uint64_t id = ClientOfSession(session_id);
  if (IsGone(txn, id)) {
    if (const pb::FsError error = AddGuest(context, id, client_instance); error != pb::FS_OK)
      return error;
  }
  pb::ClientRecord guest = *FindClient(txn, id);
  if (guest.fs_id() != context.fs_id) return pb::FS_INVAL;
  if (guest.sessions() >= kMaxSessionsPerClient) return pb::FS_DELAY;
  guest.set_sessions(guest.sessions() + 1);
  PutClient(txn, guest);
  pb::SessionRecord session;
  session.set_client_id(id);
  txn.PutRecord(keys::Session(session_id), session);
  txn.Put(keys::SessionByClient(id, session_id), "");
  return pb::FS_OK;
}

bool RemoveGuests(OperationContext& context, FileSystemId shard) {
  const std::vector<std::string> owners =
      KeysUnder(context.txn, keys::ClientByOwner(OwnersIn(shard)), kGuestsRemovedAtOnce);
  for (const std::string& owner : owners) {
    if (MustPause(context)) return false;
    RemoveClient(context, FindOwner(context.txn, owner.substr(kKeyPrefixBytes)).confirmed());
  }
  return owners.size() < kGuestsRemovedAtOnce;
}

}  // namespace openefs::metadata
