#include "metadata/ops/driver/owner_sequence.h"

#include <optional>
#include <utility>

#include "common/check.h"
#include "metadata/ops/fingerprint.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_table.h"
#include "metadata/state/owner_table.h"
#include "metadata/state/state_table.h"
#include "metadata/state/unlogged_table.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;

// RFC 7530 9.1.7: after these errors the client sends the same seqid once more. All others advance
// it.
bool Advances(pb::FsError error) {
  switch (error) {
    case pb::FS_STALE_CLIENTID:
    case pb::FS_BAD_STATEID:
    case pb::FS_STALE_STATEID:
    case pb::FS_BAD_SEQID:
    case pb::FS_RESOURCE:
    case pb::FS_NO_CURRENT_FILE:
      return false;
    default:
      return true;
  }
}

// RFC 7530 9.1.3: 0 is left out, but some clients do not.
bool IsNext(uint32_t seqid, uint32_t last) {
  return seqid == last + 1 || (last == UINT32_MAX && seqid == 1);
}

// What an operation says about who asks.
struct Names {
  std::optional<uint64_t> client_id = std::nullopt;
  const pb::Stateid* stateid = nullptr;
};

Names NamesIn(const pb::Lock& lock) {
  if (!lock.new_owner()) return {.stateid = &lock.lock_stateid()};
  return {.client_id = lock.owner().client_id(), .stateid = &lock.open_stateid()};
}

Names NamesIn(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kOpen:
      return {.client_id = operation.open().owner().client_id()};
    case pb::Operation::kLockTest:
      return {.client_id = operation.lock_test().owner().client_id()};
    case pb::Operation::kReleaseLockOwner:
      return {.client_id = operation.release_lock_owner().owner().client_id()};
    case pb::Operation::kCheckClient:
      return {.client_id = operation.check_client().client_id()};
    case pb::Operation::kLock:
      return NamesIn(operation.lock());
    case pb::Operation::kUnlock:
      return {.stateid = &operation.unlock().stateid()};
    case pb::Operation::kOpenConfirm:
      return {.stateid = &operation.open_confirm().stateid()};
    case pb::Operation::kOpenDowngrade:
      return {.stateid = &operation.open_downgrade().stateid()};
    case pb::Operation::kClose:
      return {.stateid = &operation.close().stateid()};
    case pb::Operation::kReadPlan:
      return {.stateid = &operation.read_plan().stateid()};
    case pb::Operation::kWriteCommit:
      return {.stateid = &operation.write_commit().stateid()};
    case pb::Operation::kSetAttr:
      return {.stateid = &operation.set_attr().stateid()};
    default:
      return {};
  }
}

pb::FsError UseClient(OperationContext& context, uint64_t client_id) {
  const auto client = FindMinorZeroClient(context.txn, client_id);
  if (!client.has_value() && WasClient(context, client_id)) return pb::FS_EXPIRED;
  if (!client.has_value() || !client->confirmed()) return pb::FS_STALE_CLIENTID;
  context.client_id = client_id;
  return pb::FS_OK;
}

// The open that the last CLOSE of its owner ended: that may come again.
bool UseClosed(OperationContext& context, uint64_t state, OwnerName* owner) {
  pb::StateOwner closed;
  if (!context.txn.GetRecord(keys::ClosedState(state), &closed)) return false;
  *owner = {closed.client_id(), pb::StateRecord::OPEN, closed.owner()};
  context.client_id = closed.client_id();
  return true;
}

// RFC 7530 9.1.4.3: all zeros and all ones are special, and wrong with most seqids. Anything else
// is of another server.
pb::FsError ErrorOfMalformed(const pb::Stateid& stateid) {
  const std::string& other = stateid.other();
  const bool is_special = other.empty() || other.find_first_not_of(other.front()) == other.npos;
  return is_special ? pb::FS_BAD_STATEID : pb::FS_STALE_STATEID;
}

// The stateid is looked at whole by the operation itself.
pb::FsError UseState(OperationContext& context, const pb::Operation& operation,
                     const pb::Stateid& stateid, OwnerName* owner) {
  context.client_id = 0;
  const ParsedStateid parsed = ParseStateid(stateid);
  if (parsed.kind == StateidClass::kMalformed) return ErrorOfMalformed(stateid);
  if (parsed.kind != StateidClass::kOrdinary) return pb::FS_OK;
  if (parsed.shard != kOnlyShardTag) return pb::FS_BAD_STATEID;
  pb::StateRecord state;
  if (!context.txn.GetRecord(keys::State(parsed.state), &state)) {
    if (operation.has_close() && UseClosed(context, parsed.state, owner)) return pb::FS_OK;
    return WasClientOfTag(context, stateid.client_tag()) ? pb::FS_EXPIRED : pb::FS_BAD_STATEID;
  }
  if (!state.counted()) return pb::FS_BAD_STATEID;  // of a session
  if (IsGone(context.txn, state.client_id())) return pb::FS_EXPIRED;
  // RFC 7530 16.18.5
  if (state.unconfirmed() && !operation.has_open_confirm()) return pb::FS_BAD_STATEID;
  *owner = OwnerOf(state);
  context.client_id = state.client_id();
  return pb::FS_OK;
}

// Finds out whose operation it is; `owner` stays without a client if it is no owner's.
pb::FsError Identify(OperationContext& context, const pb::Operation& operation, OwnerName* owner) {
  const Names names = NamesIn(operation);
  pb::FsError error = pb::FS_OK;
  if (names.client_id.has_value()) error = UseClient(context, *names.client_id);
  if (error != pb::FS_OK) return error;
  if (operation.has_open()) {
    *owner = {context.client_id, pb::StateRecord::OPEN, operation.open().owner().owner()};
  }
  if (names.stateid == nullptr) return pb::FS_OK;
  error = UseState(context, operation, *names.stateid, owner);
  const bool is_other = names.client_id.value_or(owner->client_id) != owner->client_id;
  return error == pb::FS_OK && is_other ? pb::FS_BAD_STATEID : error;
}

// One request in the sequence of its owner.
class Turn {
 public:
  Turn(OperationContext& context, const pb::Operation& operation, OwnerName owner)
      : context_(context),
        operation_(operation),
        fingerprint_(Fingerprint(context.credentials, operation)),
        owner_(std::move(owner)),
        known_(FindStateOwner(context.txn, owner_)) {
    if (operation.lock().new_owner()) {
      const pb::StateOwner& locker = operation.lock().owner();
      lock_owner_ = {context.client_id, pb::StateRecord::LOCK, locker.owner()};
      known_locker_ = FindStateOwner(context.txn, lock_owner_);
    }
  }

  // Whether it is the owner's last request once more; then that is answered.
  bool Repeated(pb::OperationResult* result) const {
    if (!known_.has_value() || known_->seqid() != operation_.sequence().seqid() ||
        known_->fingerprint() != fingerprint_) {
      return false;
    }
    *result = known_->result();
    if (known_->has_current()) *context_.registers.mutable_current() = known_->current();
    return true;
  }

  // Whether it is the owner's turn.
  pb::FsError Begin() {
    const uint32_t seqid = operation_.sequence().seqid();
    if (operation_.has_open()) {
      if (known_.has_value() && !known_->confirmed()) return BeginAnew();
      if (!known_.has_value()) return Welcome();
    }
    if (!known_.has_value()) return pb::FS_BAD_STATEID;
    if (!IsNext(seqid, known_->seqid()) && !SkipsLostSteps(seqid)) return pb::FS_BAD_SEQID;
    const bool locker_is_next = !known_locker_.has_value() ||
                                IsNext(operation_.sequence().lock_seqid(), known_locker_->seqid());
    return locker_is_next ? pb::FS_OK : pb::FS_BAD_SEQID;
  }

  void Keep(const pb::OperationResult& result) {
    Transaction& txn = context_.txn;
    if (known_.has_value() && known_->closed_state() != 0) {
      txn.Delete(keys::ClosedState(known_->closed_state()));
    }
    pb::StateOwnerRecord record = RecordOf(operation_.sequence().seqid(), result);
    const bool confirms = operation_.has_open_confirm() && result.error() == pb::FS_OK;
    record.set_confirmed(confirms || (known_.has_value() && known_->confirmed()));
    if (context_.environment.rules >= kRulesSkippedSeqids) {
      record.set_first_state(known_.has_value() ? known_->first_state() : NextStateId(txn));
    }
    record.set_has_no_open(context_.environment.rules >= kRulesFailedOwners &&
                           !record.confirmed() && operation_.has_open() &&
                           result.error() != pb::FS_OK);
    if (operation_.has_close() && result.error() == pb::FS_OK) KeepClosed(&record);
    PutStateOwner(txn, owner_, record);
    // A lock-owner has a record as long as it has lock states.
    const bool has_locker = known_locker_.has_value() || result.error() == pb::FS_OK;
    if (!operation_.lock().new_owner() || !has_locker) return;
    pb::StateOwnerRecord locker = RecordOf(operation_.sequence().lock_seqid(), result);
    locker.set_confirmed(true);
    PutStateOwner(txn, lock_owner_, locker);
  }

 private:
  // OPENs and CLOSEs that were answered from memory may be lost, and the client has counted them.
  // BAD_SEQID would cut it off from the owner's logged opens and locks for good. No late copy of a
  // request is ahead, so nothing runs twice by this.
  bool SkipsLostSteps(uint32_t seqid) const {
    const uint32_t ahead = seqid - known_->seqid();
    return context_.environment.rules >= kRulesSkippedSeqids &&
           owner_.kind == pb::StateRecord::OPEN && ahead > 1 && ahead <= kMostLostSteps &&
           MayHaveLostSteps(context_.txn, known_->first_state());
  }

  // RFC 7530 16.18.5: an OPEN before the first one was confirmed. That one was a late copy, and
  // what it opened is closed.
  pb::FsError BeginAnew() {
    context_.owner_is_new = true;
    if (known_->has_no_open()) return pb::FS_OK;  // a step that looks for them has to wait
    for (const uint64_t id : StatesOf(context_.txn, owner_, 1)) {
      HeldState open{id, {}};
      OPENEFS_CHECK(context_.txn.GetRecord(keys::State(id), &open.record));
      OPENEFS_CHECK(RemoveOpen(context_, open, OpenEnd::kClosed));  // nobody can lock by it
    }
    return pb::FS_OK;
  }

  pb::FsError Welcome() {
    if (!MakeRoomForOpenOwner(context_, context_.client_id)) return pb::FS_RESOURCE;
    context_.owner_is_new = true;
    return pb::FS_OK;
  }

  pb::StateOwnerRecord RecordOf(uint32_t seqid, const pb::OperationResult& result) const {
    pb::StateOwnerRecord record;
    record.set_seqid(seqid);
    record.set_fingerprint(fingerprint_);
    *record.mutable_result() = result;
    record.set_used_ms(static_cast<uint64_t>(context_.environment.wall_time_ns / kNsPerMs));
    if (operation_.has_open() && result.error() == pb::FS_OK) {
      *record.mutable_current() = context_.registers.current();
    }
    return record;
  }

  void KeepClosed(pb::StateOwnerRecord* record) {
    const uint64_t state = ParseStateid(operation_.close().stateid()).state;
    pb::StateOwner owner;
    owner.set_client_id(owner_.client_id);
    owner.set_owner(owner_.owner);
    context_.txn.PutRecord(keys::ClosedState(state), owner);
    record->set_closed_state(state);
  }

  OperationContext& context_;
  const pb::Operation& operation_;
  const uint64_t fingerprint_;
  const OwnerName owner_;
  const std::optional<pb::StateOwnerRecord> known_;
  // LOCK with a new lock-owner:
  OwnerName lock_owner_;
  std::optional<pb::StateOwnerRecord> known_locker_;
};

void Run(OperationContext& context, const pb::Operation& operation, pb::OperationResult* result) {
  if (operation.sequence().refused() != pb::FS_OK) {
    return result->set_error(operation.sequence().refused());
  }
  ApplyOperation(context, operation, result);
  // A full table of locks: the client may send the same seqid again (RFC 7530 13.1.3.4). From OPEN,
  // FS_DQUOT means that a quota has refused the new file.
  const bool is_counted = operation.has_sequence() && !operation.has_open();
  if (is_counted && result->error() == pb::FS_DQUOT) result->set_error(pb::FS_RESOURCE);
}

void RunInTurn(OperationContext& context, const pb::Operation& operation, OwnerName owner,
               pb::OperationResult* result) {
  Turn turn(context, operation, std::move(owner));
  if (turn.Repeated(result)) return;
  const pb::FsError error = turn.Begin();
  if (error != pb::FS_OK) return result->set_error(error);
  Run(context, operation, result);
  if (operation.has_open() && result->error() == pb::FS_OK) {
    result->mutable_open()->set_confirm(context.owner_is_new);
  }
  context.owner_is_new = false;
  if (!context.unfinished && Advances(result->error())) turn.Keep(*result);
}

}  // namespace

void ApplyForOwner(OperationContext& context, const pb::Operation& operation,
                   pb::OperationResult* result) {
  OwnerName owner;
  const pb::FsError error = Identify(context, operation, &owner);
  if (error != pb::FS_OK) return result->set_error(error);
  const bool is_owners = operation.has_sequence() && owner.client_id != 0;
  if (!is_owners) return Run(context, operation, result);
  RunInTurn(context, operation, std::move(owner), result);
}

void IdentifyAgain(OperationContext& context, const pb::Operation& operation) {
  OwnerName owner;
  (void)Identify(context, operation, &owner);  // the answer is the stored one in any case
}

}  // namespace openefs::metadata
