#include "server/nfs4/find_session.h"

#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/routing.h"
#include "server/nfs4/export.h"
#include "server/nfs4/services.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;

constexpr int64_t kCheckSessionNs = 1'000'000'000;

using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

// `host`: in whose turn it waits, if anybody can have it asked.
std::unique_ptr<pb::SegmentRequest> RequestOf(FileSystemId fs_id, pb::Operation operation,
                                              uint64_t host, const pb::SlotRef* slot) {
  auto request = std::make_unique<pb::SegmentRequest>();
  metadata::RouteToFileSystem(fs_id, request.get());
  request->set_host(host);
  if (slot != nullptr) *request->mutable_slot() = *slot;
  *request->add_operations() = std::move(operation);
  return request;
}

// Nothing: the metadata has not answered.
std::optional<pb::OperationResult> ResultOf(Response response) {
  if (!response.ok() || (*response)->results_size() != 1) return std::nullopt;
  if ((*response)->results(0).error() == pb::FS_DELAY) return std::nullopt;
  return std::move(*(*response)->mutable_results(0));
}

// What the metadata answers to one operation about a session.
awaitable<std::optional<pb::OperationResult>> Ask(Services& services, FileSystemId fs_id,
                                                  pb::Operation operation, uint64_t host = 0,
                                                  const pb::SlotRef* slot = nullptr) {
  auto request = RequestOf(fs_id, std::move(operation), host, slot);
  Response response = co_await rpc::Await<Response>(
      [&](auto done) { services.metadata().Execute(std::move(request), std::move(done)); });
  co_return ResultOf(std::move(response));
}

pb::Operation GetSession(std::string_view id) {
  pb::Operation operation;
  operation.mutable_get_session()->set_session_id(id.data(), id.size());
  return operation;
}

awaitable<std::optional<pb::OperationResult>> AskAbout(Services& services, FileSystemId fs_id,
                                                       std::string_view id, uint64_t host = 0,
                                                       const pb::SlotRef* slot = nullptr) {
  return Ask(services, fs_id, GetSession(id), host, slot);
}

// Says that the session comes through several front-ends, before anything is done for it here.
// The result says whether the client may now be asked to reclaim (metadata/state/tunnel_clients.h).
awaitable<std::optional<pb::OperationResult>> Share(Services& services, FileSystemId fs_id,
                                                    std::string_view id) {
  pb::Operation operation;
  operation.mutable_share_session()->set_session_id(id.data(), id.size());
  return Ask(services, fs_id, std::move(operation));
}

}  // namespace

awaitable<FoundSession> FindSession(const CompoundContext& context, std::string_view id) {
  Services& services = *context.services;
  const Export& exported = *context.exported;
  if (auto known = services.sessions().Find(id)) {
    if (known->scope != exported.scope) co_return FoundSession{NFS4ERR_BADSESSION};
    co_return FoundSession{NFS4_OK, std::move(known)};
  }
  const FileSystemId fs_id = exported.fs_id();
  const std::optional<pb::OperationResult> result =
      co_await AskAbout(services, fs_id, id, exported.HostNumber());
  if (!result.has_value()) co_return FoundSession{NFS4ERR_DELAY};
  const pb::SessionInfo& info = result->session();
  if (result->error() != pb::FS_OK || !exported.Owns(info.owner_id())) {
    co_return FoundSession{NFS4ERR_BADSESSION};
  }
  if (!info.shared() && !co_await Share(services, fs_id, id)) co_return FoundSession{NFS4ERR_DELAY};
  auto session =
      services.sessions().Insert(id, exported, info.client_id(), info.fore_channel(), false);
  session->shared.store(true, std::memory_order_relaxed);
  NoteSession(services, session, info);
  co_return FoundSession{NFS4_OK, std::move(session)};
}

void NoteSession(Services& services, const std::shared_ptr<Session>& session,
                 const pb::SessionInfo& info) {
  session->back->Configure(info.back_channel(), false);
  if (info.is_in_doubt()) session->may_be_in_doubt = true;
  const bool is_called = services.read_delegations() && info.delegations() > 0;
  services.sessions().NoteDelegations(session, is_called, info.revoked_delegations() > 0);
  // The front-end that could call the client may have died. A recall must not have to wait for the
  // client's next request, so the client is asked for a path now, once.
  if (session->back->up()) {
    session->asked_for_path = false;
  } else if (is_called) {
    AskForPathOnce(*session);
  }
}

void AskForPathOnce(Session& session) {
  if (!session.asked_for_path.exchange(true)) session.misses_path = true;
}

awaitable<nfsstat4> CheckSession(Services& services, const std::shared_ptr<Session>& session,
                                 const pb::SlotRef* slot) {
  const std::optional<pb::OperationResult> result =
      co_await AskAbout(services, session->fs_id, session->id, /*host=*/0, slot);
  if (!result.has_value()) co_return NFS4ERR_DELAY;
  if (result->error() == pb::FS_OK) NoteSession(services, session, result->session());
  if (result->error() != pb::FS_BADSESSION) co_return NFS4_OK;
  services.sessions().Erase(session->id);
  co_return NFS4ERR_BADSESSION;
}

bool MayRenewLease(const CompoundContext& context, int64_t asked_ns) {
  if (context.session == nullptr) return true;
  const int64_t unheard_ms = (asked_ns - context.session->renewed_ns) / 1'000'000;
  return unheard_ms <= context.services->lease_ms() / 2;
}

awaitable<nfsstat4> RenewLease(const CompoundContext& context) {
  const int64_t asked_ns = context.services->clock().MonotonicNs();
  const nfsstat4 status = co_await CheckSession(*context.services, context.session, &*context.slot);
  if (status == NFS4_OK) context.session->renewed_ns = asked_ns;
  co_return status == NFS4ERR_DELAY&& MayRenewLease(context, asked_ns) ? NFS4_OK : status;
}

bool NeedsLeader(const Session& session, int64_t now_ns) {
  return now_ns - session.renewed_ns > kCheckSessionNs;
}

void RenewAhead(const CompoundContext& context, int64_t now_ns) {
  const std::shared_ptr<Session>& session = context.session;
  const int64_t due_ns = now_ns - kCheckSessionNs * 3 / 4;
  if (session->renewed_ns > due_ns || session->renewing_ns > due_ns) return;
  if (session->renewing_ns.exchange(now_ns) > due_ns) return;
  context.services->metadata().Execute(
      RequestOf(session->fs_id, GetSession(session->id), /*host=*/0, &*context.slot),
      [session, now_ns](Response response) {
        const std::optional<pb::OperationResult> result = ResultOf(std::move(response));
        if (result.has_value() && result->error() == pb::FS_OK && !result->session().is_in_doubt())
          session->renewed_ns = now_ns;
      });
}

awaitable<nfsstat4> CheckDoubt(CompoundContext& context) {
  Session& session = *context.session;
  const std::optional<pb::OperationResult> result =
      co_await AskAbout(*context.services, session.fs_id, session.id, /*host=*/0, &*context.slot);
  if (!result.has_value()) co_return NFS4ERR_DELAY;
  if (result->error() == pb::FS_BADSESSION) {
    context.services->sessions().Erase(session.id);
    co_return NFS4ERR_BADSESSION;
  }
  if (result->error() != pb::FS_OK) co_return NFS4ERR_DELAY;
  session.may_be_in_doubt = context.is_in_doubt = result->session().is_in_doubt();
  if (context.is_in_doubt && context.tunnel_client != nullptr && !session.knows_of_doubt) {
    const auto turn = co_await Share(*context.services, session.fs_id, session.id);
    if (!turn.has_value()) co_return NFS4ERR_DELAY;
    context.is_in_doubt = turn->session().is_in_doubt();
    if (!context.is_in_doubt) co_return NFS4_OK;  // a later request is told
  }
  session.knows_of_doubt = context.is_in_doubt;
  co_return NFS4_OK;
}

awaitable<bool> TakeCallbackSlot(Services& services, Session& session) {
  pb::Operation operation;
  operation.mutable_share_session()->set_session_id(session.id);
  operation.mutable_share_session()->set_callbacks(true);
  const std::optional<pb::OperationResult> result =
      co_await Ask(services, session.fs_id, std::move(operation));
  if (!result.has_value() || !result->has_callback_slot()) co_return false;
  session.back->SetSlot(result->callback_slot());
  co_return true;
}

awaitable<nfsstat4> MayBeAhead(Services& services, Session& session) {
  const std::optional<pb::OperationResult> result =
      co_await AskAbout(services, session.fs_id, session.id);
  if (!result.has_value()) co_return NFS4ERR_DELAY;
  if (result->error() == pb::FS_BADSESSION) co_return NFS4ERR_BADSESSION;
  if (!result->session().shared()) co_return NFS4ERR_SEQ_MISORDERED;
  session.shared.store(true, std::memory_order_relaxed);
  co_return NFS4_OK;
}

}  // namespace openefs::nfs4
