#include "server/nfs4/compound.h"

#include <boost/asio/this_coro.hpp>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "common/crc64.h"
#include "common/limits.h"
#include "common/log.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/compound_decoder.h"
#include "server/nfs4/compound_minor0.h"
#include "server/nfs4/compound_reply.h"
#include "server/nfs4/compound_runner.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/operation_metrics.h"
#include "server/nfs4/sequence.h"
#include "server/nfs4/services.h"
#include "server/rpc/await.h"
#include "server/rpc/message.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;

// What a COMPOUND outside a session may answer.
constexpr size_t kSessionlessReplyBytes = 64 << 10;

// A request that waits for its first copy looks again this often before it gives up: every look
// finds another copy running, which only a client that floods one slot brings about.
constexpr int kMaxSlotLooks = 4;

bool MayStandAlone(uint32_t opcode) {
  return opcode == OP_EXCHANGE_ID || opcode == OP_CREATE_SESSION ||
         opcode == OP_BIND_CONN_TO_SESSION || opcode == OP_DESTROY_SESSION ||
         opcode == OP_DESTROY_CLIENTID;
}

// The reply whose first operation, and so the COMPOUND, failed.
ReplyBody FirstFailed(const DecodedCompound& compound, nfsstat4 status) {
  CountOperation(compound.operations.front().opcode, status, 0);
  CompoundReply reply(compound.tag);
  reply.writer().U32(compound.operations.front().opcode);
  reply.writer().U32(status);
  return reply.Finish(status, 1);
}

// RFC 8881 2.10.2.2 and 15.1.1.3: what may come without SEQUENCE.
nfsstat4 CheckSessionless(const DecodedCompound& compound) {
  const DecodedOperation& first = compound.operations.front();
  if (first.status != NFS4_OK) return first.status;
  if (!MayStandAlone(first.opcode)) return NFS4ERR_OP_NOT_IN_SESSION;
  return compound.declared_operations == 1 ? NFS4_OK : NFS4ERR_NOT_ONLY_OP;
}

awaitable<ReplyBody> RunSessionless(CompoundContext& context, DecodedCompound& compound) {
  const nfsstat4 refused = CheckSessionless(compound);
  if (refused != NFS4_OK) co_return FirstFailed(compound, refused);
  CompoundReply reply(compound.tag);
  CompoundRunner runner(context, compound.operations, {kSessionlessReplyBytes, NFS4ERR_REP_TOO_BIG},
                        reply.writer());
  co_await runner.Run(0);
  if (runner.status() == NFS4ERR_MINOR_VERS_MISMATCH) {  // has no results: RFC 8881 16.2.3
    co_return CompoundReply(compound.tag).Finish(runner.status(), 0);
  }
  co_return reply.Finish(runner.status(), runner.results());
}

// Waits for the reply of the copy that runs in that slot; null if none runs any more.
awaitable<ReplyBody> JoinCopy(Session& session, const SlotRequest& request) {
  co_return co_await rpc::Await<ReplyBody>([&](auto done) {
    auto shared = std::make_shared<Joiner>(std::move(done));
    const bool joined = session.Join(request, [shared](ReplyBody reply) { (*shared)(reply); });
    if (!joined) (*shared)(nullptr);
  });
}

// The slot of a request that runs. Whatever happens, it ends once. Copies that wait for it
// look at the slot again if it ends without a reply.
class RunningSlot {
 public:
  RunningSlot(std::shared_ptr<Session> session, SlotRun run)
      : session_(std::move(session)), run_(run) {}
  ~RunningSlot() {
    if (session_ != nullptr) session_->End(run_, {});
  }
  RunningSlot(const RunningSlot&) = delete;
  RunningSlot& operator=(const RunningSlot&) = delete;

  void End(SlotEnd end) { std::exchange(session_, nullptr)->End(run_, std::move(end)); }

 private:
  std::shared_ptr<Session> session_;
  const SlotRun run_;
};

ReplyLimit LimitOf(const Session& session, bool cache_this) {
  const auto body = [](uint32_t message) {
    return message > rpc::kReplyHeaderBytes ? message - rpc::kReplyHeaderBytes : 0;
  };
  if (cache_this && session.max_cached_response_bytes < session.max_response_bytes) {
    return {body(session.max_cached_response_bytes), NFS4ERR_REP_TOO_BIG_TO_CACHE};
  }
  return {body(session.max_response_bytes), NFS4ERR_REP_TOO_BIG};
}

// Operations renew the lease as they pass the metadata, but those of Max I/O may all go to shards
// that know no leases.
bool MustRenewApart(const CompoundContext& context, const DecodedCompound& compound) {
  if (compound.operations.size() == 1) return true;
  return IsSharded(context.session->fs_id) &&
         !MayRenewLease(context, context.services->clock().MonotonicNs());
}

// A client that waits for a lock sends nothing more, so this very reply asks for a back channel.
bool LacksPathForNotice(const CompoundContext& context, const DecodedCompound& compound) {
  const auto may_await = [](const DecodedOperation& each) {
    return each.operation != nullptr && each.operation->MayAwaitCallback();
  };
  return context.services->lock_notifier() != nullptr &&
         std::ranges::any_of(compound.operations, may_await) && !context.session->back->up();
}

// Runs what is behind SEQUENCE, whose slot is ours.
awaitable<void> RunInSlot(CompoundContext& context, DecodedCompound& compound,
                          const SequenceArguments& sequence, SlotEnd* end) {
  Session& session = *context.session;
  const ReplyLimit limit = LimitOf(session, sequence.cache_this);
  nfsstat4 checked = NFS4_OK;
  if (MustRenewApart(context, compound)) checked = co_await RenewLease(context);
  if (checked == NFS4_OK && session.may_be_in_doubt) checked = co_await CheckDoubt(context);
  if (checked != NFS4_OK) {
    end->outcome = checked == NFS4ERR_DELAY ? SlotOutcome::kUndecided : SlotOutcome::kForget;
    end->reply = FirstFailed(compound, checked);
    co_return;
  }
  if (LacksPathForNotice(context, compound)) session.misses_path = true;
  CompoundReply reply(compound.tag);
  EncodeSequenceResult(sequence, context, reply.writer());
  if (reply.writer().size() > limit.bytes) {
    end->reply = FirstFailed(compound, limit.status);
    co_return;
  }
  CountOperation(OP_SEQUENCE, NFS4_OK, 0);
  CompoundRunner runner(context, compound.operations, limit, reply.writer());
  co_await runner.Run(1);
  end->outcome = runner.slot_outcome();
  if (runner.sequence_status() != NFS4_OK) {
    end->reply = FirstFailed(compound, runner.sequence_status());
    co_return;
  }
  end->keep = (sequence.cache_this || runner.mutated()) &&
              reply.writer().size() <= session.max_cached_response_bytes;
  end->reply = reply.Finish(runner.status(), 1 + runner.results());
}

// RFC 8881 18.46.3: what is wrong with a request before its slot is looked at.
nfsstat4 CheckSize(const Session& session, const DecodedCompound& compound, size_t record_bytes) {
  if (record_bytes > session.max_request_bytes) return NFS4ERR_REQ_TOO_BIG;
  if (compound.declared_operations > session.max_operations) return NFS4ERR_TOO_MANY_OPS;
  return NFS4_OK;
}

nfsstat4 CheckSlots(const Session& session, const SequenceArguments& sequence) {
  if (sequence.slot >= session.slots) return NFS4ERR_BADSLOT;
  // RFC 8881 15.1.11.3: the client takes more slots for its own than it was given.
  return sequence.highest_slot >= session.slots ? NFS4ERR_BAD_HIGH_SLOT : NFS4_OK;
}

awaitable<ReplyBody> ExecuteInSlot(CompoundContext& context, DecodedCompound& compound,
                                   const SequenceArguments& sequence, SlotRun run) {
  RunningSlot running(context.session, run);
  SlotEnd end;
  co_await RunInSlot(context, compound, sequence, &end);
  // A retry may end before it has come to all the WRITEs that an earlier try has stored.
  const bool ended_sooner = context.blobs.size() < context.earlier_blobs.size();
  end.blobs = std::move(ended_sooner ? context.earlier_blobs : context.blobs);
  ReplyBody reply = end.reply;
  running.End(std::move(end));
  co_return reply;
}

awaitable<ReplyBody> RunInSession(CompoundContext& context, DecodedCompound& compound,
                                  CompoundCall& call) {
  const SequenceArguments sequence = SequenceArgumentsOf(*compound.operations.front().operation);
  FoundSession found = co_await FindSession(context, sequence.session_id);
  if (found.status != NFS4_OK) co_return FirstFailed(compound, found.status);
  nfsstat4 refused = CheckSize(*found.session, compound, call.record_bytes);
  if (refused == NFS4_OK) refused = CheckSlots(*found.session, sequence);
  if (refused != NFS4_OK) co_return FirstFailed(compound, refused);

  context.credentials = context.exported->CredentialsFor(std::move(call.credentials));
  context.session = found.session;
  context.client_id = found.session->client_id;
  if (context.tunnel_client != nullptr) *context.tunnel_client = context.client_id;
  context.slot.emplace();
  context.slot->set_session_id(found.session->id);
  context.slot->set_slot(sequence.slot);
  context.slot->set_sequence_id(sequence.sequence_id);
  const uint64_t fingerprint = Crc64(uint64_t{context.credentials.uid()}, compound.Fingerprint());
  const SlotRequest request{sequence.slot, sequence.sequence_id, fingerprint, call.connection_id};
  for (int look = 0; look < kMaxSlotLooks; ++look) {
    SlotVerdict verdict = found.session->Begin(request);
    switch (verdict.kind) {
      case SlotVerdict::Kind::kExecute:
        context.earlier_blobs = std::move(verdict.blobs);
        context.may_be_retry = verdict.may_be_retry;
        co_return co_await ExecuteInSlot(context, compound, sequence, verdict.run);
      case SlotVerdict::Kind::kReplay:
        co_return std::move(verdict.reply);
      case SlotVerdict::Kind::kError:
        co_return FirstFailed(compound, verdict.status);
      case SlotVerdict::Kind::kAhead:
        refused = co_await MayBeAhead(*context.services, *found.session);
        if (refused != NFS4_OK) co_return FirstFailed(compound, refused);
        break;
      case SlotVerdict::Kind::kRunning:
        if (ReplyBody reply = co_await JoinCopy(*found.session, request)) co_return reply;
    }
  }
  co_return FirstFailed(compound, NFS4ERR_DELAY);
}

}  // namespace

awaitable<CompoundAnswer> RunCompound(Services& services, CompoundCall call) {
  std::optional<DecodedCompound> compound = DecodeCompound(std::move(call.arguments));
  if (!compound.has_value()) co_return CompoundAnswer{};
  // NFSv4.0 counts an owner's requests over all its files, which no shard could check.
  const bool needs_sessions = IsSharded(call.exported->fs_id());
  if (compound->minor_version > kMaxMinorVersion ||
      (compound->minor_version == 0 && needs_sessions)) {
    co_return CompoundAnswer{CompoundReply(compound->tag).Finish(NFS4ERR_MINOR_VERS_MISMATCH, 0)};
  }
  if (compound->operations.empty()) {
    co_return CompoundAnswer{CompoundReply(compound->tag).Finish(NFS4_OK, 0)};
  }

  CompoundContext context;
  context.services = &services;
  context.minor_version = compound->minor_version;
  context.claimed_uid = call.credentials.uid();
  context.exported = std::move(call.exported);
  context.client = std::move(call.client);
  context.tunnel_client = call.tunnel_client;
  context.traffic = call.traffic;
  context.reply_room = call.reply_room;
  context.exported_now = std::move(call.exported_now);
  context.io.message_bytes = call.record_bytes;
  const DecodedOperation& first = compound->operations.front();
  if (compound->minor_version == 0) {
    context.claimed = std::move(call.credentials);
    context.slot = ReplayKeyOf(context, *compound, {call.xid, std::move(call.peer)});
    context.slot->set_may_be_resent(call.may_be_resent);
    co_return co_await RunMinorZero(context, *compound);
  }
  if (first.opcode == OP_SEQUENCE && first.status == NFS4_OK) {
    co_return CompoundAnswer{co_await RunInSession(context, *compound, call)};
  }
  // Clients and sessions are who they say they are, also when a policy changes as whom they act.
  context.credentials = std::move(call.credentials);
  co_return CompoundAnswer{co_await RunSessionless(context, *compound)};
}

}  // namespace openefs::nfs4
