#include "server/nfs4/compound_runner.h"

#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "common/check.h"
#include "common/log.h"
#include "common/shards.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/routing.h"
#include "server/cache/lease_cache.h"
#include "server/nfs4/expected_io.h"
#include "server/nfs4/export.h"
#include "server/nfs4/file_audit.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/operation_metrics.h"
#include "server/nfs4/services.h"
#include "server/nfs4/wire_stateid.h"
#include "server/nfs4/wire_status.h"
#include "server/rpc/await.h"
#include "server/traffic/ticket.h"

namespace openefs::nfs4 {
namespace {

constexpr size_t kResultHeaderBytes = 8;  // opcode and status

// NFSv4.0: whether an operation that is refused with `status` advances the sequence of its owner
// (RFC 7530 9.1.7).
bool Counts(const Operation& operation, nfsstat4 status) {
  switch (operation.info().opcode) {
    case OP_CLOSE:
    case OP_LOCK:
    case OP_LOCKU:
    case OP_OPEN:
    case OP_OPEN_CONFIRM:
    case OP_OPEN_DOWNGRADE:
      return status != NFS4ERR_BADXDR && status != NFS4ERR_BAD_STATEID &&
             status != NFS4ERR_RESOURCE;
    default:
      return false;
  }
}

bool MayFailLate(const Operation& operation) {
  const nfs_opnum4 opcode = operation.info().opcode;
  return opcode == OP_READ || opcode == OP_LISTXATTRS;  // unreachable data; too small a page
}

// Linux sends PUTFH, SAVEFH, PUTFH and COPY also if the source is on another server. It copies by
// itself after XDEV, but fails if a handle is refused.
bool CopiesAcrossExports(std::span<const DecodedOperation> rest, nfsstat4 status) {
  if (status != NFS4ERR_STALE && status != NFS4ERR_BADHANDLE) return false;
  const auto is_at = [rest](size_t index, nfs_opnum4 opcode) {
    return index < rest.size() && rest[index].opcode == opcode;
  };
  const size_t copy = is_at(1, OP_SAVEFH) && is_at(2, OP_PUTFH) ? 3 : 1;
  return is_at(0, OP_PUTFH) && (is_at(copy, OP_COPY) || is_at(copy, OP_CLONE));
}

// A client whose slots all wait here cannot renew its lease.
std::function<void()> KeepLease(const CompoundContext& context) {
  if (context.session == nullptr) return nullptr;
  return [&context] { context.services->sessions().Touch(*context.session); };
}

// False: the request must not run. Its rights and keys may have changed while it waited.
boost::asio::awaitable<bool> AwaitTurn(traffic::Ticket& ticket, CompoundContext& context) {
  const bool may_run = co_await ticket.Wait(KeepLease(context));
  auto exported = context.exported_now();
  if (!may_run || exported == nullptr) co_return false;
  context.exported = std::move(exported);
  co_return true;
}

// A change of a file may keep its slot through a delegation recall. DELEGRETURN, and the OPENs and
// LOCKs before it, change no file and so use the other gate.
traffic::Resource MetadataResourceOf(const CompoundContext& context) {
  return {.metadata_of = context.requester.file_system,
          .writes = context.ticket != nullptr && context.ticket->changes_files()};
}

cache::LeaseCache::Caller CallerOf(const CompoundContext& context, int64_t now_ns) {
  if (context.session == nullptr) return {};
  return {.needs_leader = NeedsLeader(*context.session, now_ns),
          .may_be_retry = context.may_be_retry};
}

// Data that reached the data nodes count as written even if the file did not take them, or refused
// WRITEs would load the disks beyond any limit. They count once: a retry that uses them again is
// not billed for them. The rest is not billed, least of all as metadata.
void CountStoredBytes(uint64_t offered_bytes, CompoundContext* context) {
  metering::RequestIo& io = context->io;
  uint64_t stored = 0;
  uint64_t billed_before = 0;
  for (size_t i = 0; i < context->blobs.size(); ++i) {
    stored += context->blobs[i].length;
    if (i < context->earlier_blobs.size()) billed_before += context->blobs[i].length;
  }
  io.written_bytes = std::max(io.written_bytes, stored) - billed_before;
  const uint64_t dropped = offered_bytes - std::min(offered_bytes, io.written_bytes);
  io.message_bytes -= std::min(io.message_bytes, dropped);
}

}  // namespace

boost::asio::awaitable<void> CompoundRunner::Run(size_t first) {
  const uint64_t client =
      context_.session != nullptr ? context_.client_id : context_.exported->HostNumber();
  context_.requester = {context_.exported->fs_id(), client};
  if (context_.traffic == nullptr || !context_.exported->may_mount) return RunAll(first);
  if (first >= operations_.size()) return RunAll(first);  // SEQUENCE alone, which renews a lease
  const std::optional<metering::RequestIo> expected = ExpectedIo(operations_, context_.io);
  if (!expected.has_value()) return RunAll(first);  // it names no file
  context_.requester.below_guarantee = context_.traffic->flow().below_guarantee();
  return expected->HasData() ? RunWithData(first, *expected) : RunInTurn(first, *expected);
}

// A request that was refused only after a long wait has been slowed enough.
boost::asio::awaitable<void> CompoundRunner::RunWithData(size_t first,
                                                         metering::RequestIo expected) {
  constexpr int64_t kAtOnceNs = 1'000'000'000;
  const size_t record_bytes = context_.io.message_bytes;
  co_await RunInTurn(first, expected);
  if (status_ == NFS4_OK && sequence_status_ == NFS4_OK) context_.traffic->NoteServed();
  if (status_ != NFS4ERR_DELAY) co_return;
  if (context_.services->clock().MonotonicNs() - run_began_ns_ < kAtOnceNs)
    co_await context_.traffic->HoldRefusal(record_bytes);
}

// NFSv4.0 has no slot that refuses a copy which comes very late. So what changes something there
// runs at once, and its reply waits instead. A client that has hung up on such replies would escape
// its limit that way. So its changes wait until it has paid, and then it has to send them again.
boost::asio::awaitable<void> CompoundRunner::RunInTurn(size_t first, metering::RequestIo expected) {
  const bool has_session = context_.session != nullptr;
  const bool must_be_fresh = !has_session && FirstChangeBehind(first) < operations_.size();
  traffic::Ticket ticket(*context_.traffic, context_.requester, must_be_fresh,
                         context_.services->clock());
  const bool waits = !ticket.TryBegin(expected, context_.io.message_bytes) &&
                     !(must_be_fresh && ticket.TryKeptTurn());
  const bool runs_first = waits && must_be_fresh && !ticket.QueueBehindDebt();
  if (waits && !runs_first) {
    const bool may_run = co_await AwaitTurn(ticket, context_);
    if (!may_run || must_be_fresh) co_return LeaveUndecided();
  }
  const size_t reply_bytes = std::min(MostReplyBytes(operations_), limit_.bytes);
  if (context_.reply_room != nullptr && reply_bytes > rpc::ReplyRoom::kSmallReplyBytes &&
      !context_.reply_room->TryReserve(reply_bytes)) {
    const bool has_room = co_await ticket.WaitForReplyRoom(*context_.reply_room, reply_bytes);
    if (!has_room || must_be_fresh) co_return LeaveUndecided();
  }
  context_.ticket = &ticket;
  co_await RunAll(first);
  context_.ticket = nullptr;
  if (ticket.owes_slot()) co_await ticket.RepaySlot();
  if (runs_first) co_await ticket.WaitAfterwards();
  // What stands behind an operation that failed has not run.
  const auto ran = std::span(operations_).first(std::min(first + results_, operations_.size()));
  context_.io.changes = ExpectedIo(ran, {}).value_or(metering::RequestIo()).changes;
  CountStoredBytes(expected.written_bytes, &context_);
  context_.io.message_bytes = std::max<uint64_t>(context_.io.message_bytes, reply_.size());
  ticket.Settle(context_.io, context_.registers.current().inode(), context_.credentials.uid());
}

boost::asio::awaitable<void> CompoundRunner::RunAll(size_t first) {
  next_ = first;
  while (!stopped_ && next_ < operations_.size()) {
    co_await PlanRun();
    if (run_begin_ < next_) co_await ExecuteRun();
    if (stopped_ || next_ == operations_.size()) break;
    const DecodedOperation& next = operations_[next_];
    if (refused_ != NFS4_OK) {
      ended_here_ = refused_ == NFS4ERR_DELAY;
      FailResult(next, refused_);
    } else if (next.status == NFS4_OK && next.operation->info().kind == OperationKind::kLocal) {
      co_await RunLocal();
    }
    // Otherwise a run ended by itself and nobody has looked at `next` yet: the next round does.
  }
  if (ended_here_) co_await SettleEnd(first + results_ - 1);
}

boost::asio::awaitable<void> CompoundRunner::PlanRun() {
  run_begin_ = next_;
  request_ = std::make_unique<pb::SegmentRequest>();
  run_reply_bytes_ = 0;
  run_mutates_ = run_may_fail_late_ = false;
  run_has_slot_ = context_.slot.has_value();
  refused_in_turn_ = NFS4_OK;
  run_began_ns_ = context_.services->clock().MonotonicNs();
  Planned planned = Planned::kGoOn;
  while (planned == Planned::kGoOn && next_ < operations_.size()) {
    planned = co_await PlanNext();
  }
}

boost::asio::awaitable<CompoundRunner::Planned> CompoundRunner::PlanNext() {
  DecodedOperation& decoded = operations_[next_];
  refused_ = decoded.status;
  if (refused_ != NFS4_OK) co_return Planned::kNotInThisRun;
  Operation& operation = *decoded.operation;
  context_.is_last = next_ + 1 == operations_.size();
  const OperationKind kind = operation.info().kind;
  if (kind == OperationKind::kLocal) co_return Planned::kNotInThisRun;
  if (run_begin_ < next_ && NeedsOwnRun(operation, kind)) co_return Planned::kNotInThisRun;

  // A mutation whose result might not fit must not happen (RFC 8881 2.10.6.4).
  const size_t remaining = Remaining(run_reply_bytes_);
  context_.max_reply_bytes = static_cast<uint32_t>(remaining);
  if (operation.info().mutating && operation.ReplyBytes() > remaining) {
    refused_ = limit_.status;
    co_return Planned::kNotInThisRun;
  }
  if (operation.ChangesFiles() && !context_.exported->may_write) refused_ = NFS4ERR_ROFS;
  if (refused_ == NFS4_OK) refused_ = co_await operation.Prepare(context_);
  if (CopiesAcrossExports(std::span(operations_).subspan(next_), refused_)) refused_ = NFS4ERR_XDEV;
  const bool in_turn =
      refused_ != NFS4_OK && context_.minor_version == 0 && Counts(operation, refused_);
  if (refused_ != NFS4_OK && !in_turn) co_return Planned::kNotInThisRun;
  pb::Operation* const planned = request_->add_operations();
  operation.Plan(context_, planned);
  if (in_turn) RefuseInTurn(planned);
  ++next_;
  run_reply_bytes_ += kResultHeaderBytes + operation.ReplyBytes();
  run_mutates_ |= operation.info().mutating;
  run_may_fail_late_ |= MayFailLate(operation);
  if (kind == OperationKind::kMetadataAlone) run_has_slot_ = false;
  const bool goes_on = kind == OperationKind::kMetadata && !in_turn;
  co_return goes_on ? Planned::kGoOn : Planned::kEndRun;
}

// The client counts the operation although it is refused here, so the metadata has to.
void CompoundRunner::RefuseInTurn(pb::Operation* planned) {
  refused_in_turn_ = std::exchange(refused_, NFS4_OK);
  const bool read_only = refused_in_turn_ == NFS4ERR_ROFS;  // which may change
  planned->mutable_sequence()->set_refused(read_only ? pb::FS_ROFS : pb::FS_REFUSED);
}

bool CompoundRunner::NeedsOwnRun(const Operation& operation, OperationKind kind) const {
  if (kind == OperationKind::kMetadataAlone) return true;
  if (!operation.info().mutating) return false;
  // Nothing changes behind an operation that might still fail, for its data or for want of room.
  return run_may_fail_late_ || operation.ReplyBytes() > Remaining(run_reply_bytes_);
}

boost::asio::awaitable<void> CompoundRunner::RunLocal() {
  DecodedOperation& decoded = operations_[next_];
  run_began_ns_ = context_.services->clock().MonotonicNs();
  const nfsstat4 prepared = co_await decoded.operation->Prepare(context_);
  if (prepared != NFS4_OK) {
    FailResult(decoded, prepared);
    co_return;
  }
  co_await FinishOne(decoded, pb::OperationResult());
  ended_here_ = false;  // any front-end says the same
  ++next_;
}

boost::asio::awaitable<void> CompoundRunner::ExecuteRun() {
  FillRequest();
  mutated_ |= run_mutates_;
  const SegmentAnswer answer = co_await Ask();
  if (!answer.ok()) {
    FailRun(answer.status());
    co_return;
  }
  // The leases of Max I/O are with its shard 0, which even a request about its files may pass by.
  if (context_.session != nullptr && run_has_slot_ && !IsSharded(context_.session->fs_id)) {
    if ((*answer)->has_leased_read()) {
      RenewAhead(context_, run_began_ns_);
    } else {
      context_.session->renewed_ns.store(run_began_ns_, std::memory_order_relaxed);
    }
  }
  co_await FinishRun(**answer);
}

boost::asio::awaitable<CompoundRunner::SegmentAnswer> CompoundRunner::Ask() {
  traffic::Slot slot(context_.ticket, MetadataResourceOf(context_), 0);
  if (slot.must_wait()) co_await slot.Wait();
  SegmentAnswer answer = co_await rpc::Await<SegmentAnswer>([this](auto done) {
    if (cache::LeaseCache* const cache = context_.services->lease_cache()) {
      return cache->Execute(std::move(request_), CallerOf(context_, run_began_ns_),
                            std::move(done));
    }
    context_.services->metadata().Execute(std::move(request_), std::move(done));
  });
  slot.set_served(answer.ok());
  co_return answer;
}

void CompoundRunner::FillRequest() {
  if (first_shard_ == 0)
    first_shard_ = metadata::FirstShardOf(context_.exported->fs_id(), *request_);
  metadata::RouteToFileSystem(first_shard_, request_.get());
  const bool claims = context_.minor_version == 0 && !run_has_slot_;
  *request_->mutable_credentials() = claims ? context_.claimed : context_.credentials;
  RequestFileAudit(context_, request_.get());
  if (context_.session == nullptr) request_->set_host(context_.requester.client);
  if (context_.minor_version == 0) {
    for (pb::Operation& operation : *request_->mutable_operations()) {
      StateidsFromWire(*context_.exported, &operation);
    }
  }
  *request_->mutable_registers() = context_.registers;
  request_->set_first_operation_index(static_cast<uint32_t>(run_begin_));
  if (!run_has_slot_) return;
  *request_->mutable_slot() = *context_.slot;
  if (run_mutates_) request_->set_wait_ms(context_.services->recall_wait_ms());
  request_->set_may_answer_early(run_mutates_ &&
                                 FirstChangeBehind(next_ - 1) == operations_.size());
  const OperationKind last = operations_[next_ - 1].operation->info().kind;
  request_->set_tell_overtaken(last == OperationKind::kMetadataEndRun);
}

// Nobody knows whether the run's mutations took effect, if it has any. Without a slot the client
// asks again and the metadata has other means against doing it twice.
void CompoundRunner::FailRun(const absl::Status& why) {
  if (why.code() == absl::StatusCode::kInvalidArgument) {
    Log(LogLevel::kError, "server.malformed_segment", {{"status", why.ToString()}});
    return FailResult(operations_[run_begin_], NFS4ERR_SERVERFAULT);
  }
  if ((run_has_slot_ && run_mutates_) || !MayRenewLease(context_, run_began_ns_))
    return LeaveUndecided();
  ended_here_ = true;
  FailResult(operations_[run_begin_], NFS4ERR_DELAY);
}

// To a new request it would happen a second time; a retry of this one finds out. RFC 8881 2.10.6.2
// lets SEQUENCE answer NFS4ERR_DELAY, upon which the slot's sequence id stays.
void CompoundRunner::LeaveUndecided() {
  sequence_status_ = NFS4ERR_DELAY;
  slot_outcome_ = SlotOutcome::kUndecided;
  stopped_ = true;
}

// The next operation behind that one that changes something; their number if there is none.
size_t CompoundRunner::FirstChangeBehind(size_t index) const {
  for (++index; index < operations_.size(); ++index) {
    const DecodedOperation& next = operations_[index];
    if (next.status == NFS4_OK && next.operation->info().mutating) return index;
  }
  return operations_.size();
}

// Another front-end may be late with a copy of the request, for which this operation went well: it
// would go on and change something, after the client has heard that the request ended here. So
// either the metadata refuses that from now on, or the client does not hear it.
boost::asio::awaitable<void> CompoundRunner::SettleEnd(size_t failed) {
  const size_t change = FirstChangeBehind(failed);
  if (context_.session == nullptr || change == operations_.size()) co_return;
  if (status_ == NFS4ERR_DELAY) co_return LeaveUndecided();
  request_ = std::make_unique<pb::SegmentRequest>();
  request_->add_operations()->mutable_refuse_write()->set_error(pb::FS_NOT_SAME);
  run_begin_ = change;
  next_ = change + 1;
  mutated_ = run_has_slot_ = true;
  FillRequest();
  const SegmentAnswer answer = co_await Ask();
  if (!answer.ok() || (*answer)->results_size() != 1) co_return LeaveUndecided();
  const pb::FsError refused = (*answer)->results(0).error();
  if (refused != pb::FS_SEQ_FALSE_RETRY) {
    (void)FailSequence(refused);
    co_return;
  }
  // The copy has gone on already. A VERIFY that let it lets a retry, too.
  const OperationKind kind = operations_[failed].operation->info().kind;
  if (kind == OperationKind::kMetadataEndRun) LeaveUndecided();
}

boost::asio::awaitable<void> CompoundRunner::FinishRun(pb::SegmentResponse& response) {
  context_.registers.Swap(response.mutable_registers());
  context_.overtaken = response.overtaken();
  if (context_.minor_version == 0) {
    context_.client_id = response.client_id();
    for (pb::OperationResult& result : *response.mutable_results()) {
      StateidsToWire(*context_.exported, &result);
    }
  }
  const size_t count = static_cast<size_t>(response.results_size());
  const size_t planned = next_ - run_begin_;
  size_t done = 0;
  while (done < count && done < planned && !stopped_) {
    context_.is_last = run_begin_ + done + 1 == operations_.size();
    co_await FinishOne(operations_[run_begin_ + done], response.results(static_cast<int>(done)));
    ++done;
  }
  if (done == planned || stopped_) co_return;
  Log(LogLevel::kError, "server.results_missing", {{"planned", planned}, {"results", count}});
  FailResult(operations_[run_begin_ + done], NFS4ERR_SERVERFAULT);
}

boost::asio::awaitable<void> CompoundRunner::FinishOne(DecodedOperation& decoded,
                                                       const pb::OperationResult& result) {
  if (result.error() != pb::FS_OK) {
    FinishFailed(decoded, result);
    co_return;
  }
  const size_t begin = reply_.size();
  context_.max_reply_bytes = static_cast<uint32_t>(Remaining(0));
  reply_.U32(decoded.opcode);
  reply_.U32(NFS4_OK);
  nfsstat4 status = co_await decoded.operation->Finish(context_, result, reply_);
  if (status == NFS4_OK && reply_.size() > limit_.bytes) status = limit_.status;
  if (status != NFS4_OK) {
    reply_.Truncate(begin);
    ended_here_ = true;
    FailResult(decoded, status);
    co_return;
  }
  ++results_;
  CountOperation(decoded.opcode, NFS4_OK, context_.services->clock().MonotonicNs() - run_began_ns_);
}

void CompoundRunner::FinishFailed(DecodedOperation& decoded, const pb::OperationResult& result) {
  if (run_has_slot_ && FailSequence(result.error())) return;
  // That may be what a client in doubt is put off with. Its next request finds out.
  if ((result.error() == pb::FS_DELAY || result.error() == pb::FS_GRACE) &&
      context_.session != nullptr && !IsSharded(context_.session->fs_id)) {
    context_.session->may_be_in_doubt = true;
  }
  ended_here_ = !run_mutates_;
  const auto opcode = static_cast<nfs_opnum4>(decoded.opcode);
  const bool refused_here = result.error() == pb::FS_REFUSED && refused_in_turn_ != NFS4_OK;
  const nfsstat4 status = refused_here
                              ? refused_in_turn_
                              : ToReplyStatus(result.error(), opcode, context_.minor_version);
  FailResult(decoded, status, result);
}

bool CompoundRunner::FailSequence(pb::FsError error) {
  if (context_.session == nullptr) return false;
  switch (error) {
    case pb::FS_BADSESSION:
      context_.services->sessions().Erase(context_.session->id);
      sequence_status_ = NFS4ERR_BADSESSION;
      break;
    case pb::FS_SEQ_MISORDERED:
      sequence_status_ = NFS4ERR_SEQ_MISORDERED;
      break;
    case pb::FS_SEQ_FALSE_RETRY:
      sequence_status_ = NFS4ERR_SEQ_FALSE_RETRY;
      break;
    default:
      return false;
  }
  slot_outcome_ = SlotOutcome::kForget;
  stopped_ = true;
  return true;
}

void CompoundRunner::FailResult(const DecodedOperation& decoded, nfsstat4 status,
                                const pb::OperationResult& result) {
  OPENEFS_CHECK(status != NFS4_OK);
  reply_.U32(decoded.opcode);
  reply_.U32(status);
  if (decoded.operation != nullptr) {
    decoded.operation->FinishError(context_, status, result, reply_);
  }
  ++results_;
  status_ = status;
  stopped_ = true;
  CountOperation(decoded.opcode, status, context_.services->clock().MonotonicNs() - run_began_ns_);
}

size_t CompoundRunner::Remaining(size_t planned) const {
  // The status of an operation that does not fit must itself fit.
  const size_t used = reply_.size() + planned + 2 * kResultHeaderBytes;
  return used < limit_.bytes ? limit_.bytes - used : 0;
}

}  // namespace openefs::nfs4
