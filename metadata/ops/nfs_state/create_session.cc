#include "metadata/ops/nfs_state/create_session.h"

#include <optional>

#include "common/limits.h"
#include "metadata/contract/client_id.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/file_audit.h"
#include "metadata/state/limits.h"
#include "metadata/state/tunnel_clients.h"

namespace openefs::metadata {
namespace {

// Front-ends clip what a client asks for; what comes here unclipped is refused.
bool Clipped(const pb::ChannelAttributes& channel) {
  return channel.max_requests() >= 1 && channel.max_requests() <= kMaxSlots &&
         channel.max_operations() <= kMaxOperations &&
         channel.max_request_bytes() <= kMaxChannelBytes &&
         channel.max_response_bytes() <= kMaxChannelBytes;
}

// A client that never says RECLAIM_COMPLETE waits this long after it has made a session: nothing is
// lost here that could be reclaimed. Linux does not say it when it recovers from revoked state.
constexpr uint64_t kReclaimMs = 10'000;

bool MustReclaimFirst(const OperationContext& context, const pb::CreateSession& request,
                      const pb::ClientRecord& client) {
  return context.environment.rules >= kRulesReclaimFirst && request.reclaim_first() &&
         !client.reclaim_complete();
}

// 18.36.4 phase 4. PERSIST is not granted: flags stay zero.
void MakeSession(OperationContext& context, const pb::CreateSession& request,
                 pb::ClientRecord* client, pb::CreateSessionResult* answer) {
  answer->set_sequence_id(request.sequence_id());
  if (client->sessions() >= kMaxSessionsPerClient) return answer->set_error(pb::FS_NOSPC);
  client->set_sessions(client->sessions() + 1);
  answer->set_session_id(MakeSessionId(client->client_id(), context.environment.NextRandom()));
  *answer->mutable_fore_channel() = request.fore_channel();
  *answer->mutable_back_channel() = request.back_channel();
  pb::SessionRecord session;
  session.set_client_id(client->client_id());
  *session.mutable_fore_channel() = request.fore_channel();
  *session.mutable_back_channel() = request.back_channel();
  if (MustReclaimFirst(context, request, *client)) {
    session.set_reclaim_until_ms(context.environment.WallMs() + kReclaimMs);
  }
  context.txn.PutRecord(keys::Session(answer->session_id()), session);
  context.txn.Put(keys::SessionByClient(client->client_id(), answer->session_id()), "");
}

// Linux lists what to reclaim when it is first told, and so misses the opens whose replies are
// still on their way. It has all replies when it asks for a session, and FS_STALE_CLIENTID makes it
// list again. So every other attempt is refused. It never destroys the sessions that it leaves.
pb::FsError BeginReclaim(Transaction& txn, pb::ClientRecord* client) {
  if (!client->doubt().was_refused()) {
    client->mutable_doubt()->set_was_refused(true);
    PutClient(txn, *client);
    return pb::FS_STALE_CLIENTID;
  }
  RemoveSessions(txn, client->client_id());
  client->set_sessions(0);
  client->mutable_doubt()->set_was_refused(false);
  client->mutable_doubt()->set_is_reclaiming(true);
  return pb::FS_OK;
}

}  // namespace

pb::FsError CreateSessionOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  std::optional<pb::ClientRecord> client = FindSessionsClient(context.txn, request.client_id());
  if (!client.has_value()) return pb::FS_STALE_CLIENTID;
  if (client->has_last_create_session() && request.sequence_id() == client->sequence_id() - 1) {
    const pb::CreateSessionResult& made = client->last_create_session();
    // Two front-ends may have answered, and the client may use both.
    const bool marks = context.environment.rules >= kRulesSharedSessions;
    if (marks) (void)ShareSession(context.txn, made.session_id());
    *result->mutable_create_session() = made;
    return made.error();
  }
  if (request.sequence_id() != client->sequence_id()) return pb::FS_SEQ_MISORDERED;
  if (!Clipped(request.fore_channel())) return pb::FS_INVAL;
  pb::CreateSessionResult answer;
  if (IsInDoubt(context, *client)) {
    if (const pb::FsError error = BeginReclaim(context.txn, &*client); error != pb::FS_OK)
      return error;
    answer.set_is_in_doubt(true);
  }
  if (!client->confirmed()) {
    if (client->uid() != context.credentials.uid()) return pb::FS_CLID_INUSE;
    // Entries count the rows that they read, and earlier builds read this one twice.
    if (context.environment.rules < kRulesMinorZeroClashes) {
      (void)FindOwner(context.txn, client->owner_id());
    }
    // The state of the incarnation before ends here (18.36.4 phase 3).
    std::optional<pb::NameClash> clash = ConfirmIncarnation(context, &*client);
    if (client->has_tunnel_suffix()) RemoveEarlierBoots(context, &*client, &clash);
    if (clash.has_value()) *answer.mutable_name_clash() = *clash;
    AuditClient(context, pb::FileAuditEvent::MOUNT, *client);
  }
  MakeSession(context, request, &*client, &answer);
  *client->mutable_last_create_session() = answer;
  client->set_sequence_id(client->sequence_id() + 1);
  PutClient(context.txn, *client);
  *result->mutable_create_session() = std::move(answer);
  return result->create_session().error();
}

}  // namespace openefs::metadata
