#include "metadata/ops/driver/segment.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/shards.h"
#include "google/protobuf/arena.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/mutations.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/contract/shard_choice.h"
#include "metadata/contract/stateid.h"
#include "metadata/migration/changed_rows.h"
#include "metadata/ops/driver/named_file_system.h"
#include "metadata/ops/driver/owner_sequence.h"
#include "metadata/ops/driver/slot_row.h"
#include "metadata/ops/driver/table.h"
#include "metadata/ops/fingerprint.h"
#include "metadata/ops/nfs_state/deleg_return.h"
#include "metadata/ops/shards/notes.h"
#include "metadata/ops/shards/visit.h"
#include "metadata/rules.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/delegations.h"
#include "metadata/state/lease_conflicts.h"
#include "metadata/state/limits.h"
#include "metadata/state/replay_key.h"
#include "metadata/state/residence.h"
#include "metadata/state/shard_visit.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

using google::protobuf::Arena;

// What LOOKUPs and GETATTRs beside a mutation answer takes a few hundred bytes; a slot's
// record is written with every mutation and shall not carry directories.
constexpr size_t kMaxKeptReadBytes = 4096;
// A failed LOCKT names an owner, and has to fit.
constexpr size_t kMaxShortReadBytes = kMaxOwnerBytes + 128;

constexpr int64_t kNsPerMs = 1'000'000;

void Fail(pb::FsError error, pb::SegmentResponse* response) {
  response->add_results()->set_error(error);
}

bool Misplaced(const OperationRow* row, uint32_t group) {
  return row != nullptr && !row->in_every_group && row->in_system_group != (group == kSystemGroup);
}

// Whether no further operation may begin.
bool IsFull(const Transaction& txn, ApplyEnvironment& environment) {
  if (environment.full_at == 0) {
    environment.full_at = Bounded(environment, txn.rows() + environment.entry_rows);
  }
  return txn.rows() >= environment.full_at;
}

// One operation, refused where the group is of the wrong kind, or after too much work.
void RunOne(OperationContext& context, uint32_t group, const pb::Operation& operation,
            pb::OperationResult* result) {
  if (Misplaced(FindOperation(operation), group)) return result->set_error(pb::FS_NOTSUPP);
  if (IsFull(context.txn, context.environment)) return result->set_error(pb::FS_DELAY);
  if (context.visit != nullptr) return ApplyInShard(context, operation, result);
  if (context.counts_owners) return ApplyForOwner(context, operation, result);
  ApplyOperation(context, operation, result);
}

// Whether an operation of the slot's request, at `index` or behind it, has a result, and not only a
// refusal because no copy of the request had come to it (refuse_write.h).
bool HasReached(const pb::SlotRecord& record, const pb::SlotRef& slot, uint32_t index) {
  if (record.sequence_id() != slot.sequence_id() || record.checksum() != slot.checksum()) {
    return false;
  }
  if (HasLeftWith(record, index)) return true;
  return std::any_of(record.done().begin(), record.done().end(), [index](const auto& done) {
    return done.operation_index() >= index && done.result().error() != pb::FS_NOT_SAME;
  });
}

// Whether a copy of the request has come beyond the segment.
bool Overtaken(const pb::SlotRecord& record, const pb::SegmentRequest& request) {
  const uint32_t behind =
      request.first_operation_index() + static_cast<uint32_t>(request.operations_size());
  return request.tell_overtaken() && HasReached(record, request.slot(), behind);
}

// Whether an earlier copy of the request went on behind the operation, which so had succeeded.
bool WasPassed(const OperationContext& context, const pb::SegmentRequest& request, uint32_t index) {
  if (!request.has_slot()) return false;
  const auto passed = [&](const pb::SlotRecord& record) {
    return HasReached(record, request.slot(), index + 1);
  };
  if (IsReplayKey(request.slot())) {
    return std::ranges::any_of(
        RecordsOfReplaySlot(context.txn, request.slot(), context.environment.rules), passed);
  }
  pb::SlotRecord record;
  const std::string key = keys::Slot(request.slot().session_id(), request.slot().slot());
  return context.txn.GetRecord(key, &record) && passed(record);
}

// The answer of a long READ is not kept, so a retry reads again, perhaps after its own CLOSE has
// ended the stateid. It then reads by the bypass stateid, as far as the file's mode lets anybody.
void RunUnkept(OperationContext& context, const pb::SegmentRequest& request, uint32_t index,
               const pb::Operation& operation, pb::OperationResult* result) {
  RunOne(context, request.group(), operation, result);
  const bool lost_state =
      result->error() == pb::FS_BAD_STATEID || result->error() == pb::FS_OLD_STATEID;
  if (!lost_state || !operation.has_read_plan()) return;
  if (context.environment.rules < kRulesRepeatedReads || !WasPassed(context, request, index))
    return;
  pb::Operation again = operation;
  *again.mutable_read_plan()->mutable_stateid() = BypassStateid();
  result->Clear();
  RunOne(context, request.group(), again, result);
}

bool OvertakenInAnyRow(const Transaction& txn, const pb::SegmentRequest& request, uint32_t rules) {
  if (!request.tell_overtaken() || !IsReplayKey(request.slot()) || rules < kRulesReplayRows)
    return false;
  return std::ranges::any_of(
      RecordsOfReplaySlot(txn, request.slot(), rules),
      [&](const pb::SlotRecord& record) { return Overtaken(record, request); });
}

// Where a stored slot's record begins with it; it need not, and then the record has to be parsed.
std::optional<uint32_t> SequenceIdOf(const std::string& stored) {
  using google::protobuf::internal::WireFormatLite;
  constexpr uint32_t kTag = WireFormatLite::MakeTag(pb::SlotRecord::kSequenceIdFieldNumber,
                                                    WireFormatLite::WIRETYPE_VARINT);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(stored.data()),
                                            static_cast<int>(stored.size()));
  uint32_t id = 0;
  if (in.ReadTag() != kTag || !in.ReadVarint32(&id)) return std::nullopt;
  return id;
}

// The request's slot: which of its operations have run before.
class SlotReplay {
 public:
  // FS_OK: the others may be used.
  static pb::FsError Open(Transaction& txn, const pb::SegmentRequest& request, uint32_t rules,
                          SlotReplay* replay) {
    const pb::SlotRef& slot = request.slot();
    replay->slot_ = &slot;
    replay->credentials_ = &request.credentials();
    replay->row_.emplace(txn, request, rules);
    if (IsReplayKey(slot)) return replay->LoadUnordered(txn);
    if (slot.session_id().size() != kSessionIdBytes) return pb::FS_BADSESSION;
    auto& session = *Arena::CreateMessage<pb::SessionRecord>(&replay->arena_);
    if (!txn.GetRecord(keys::Session(slot.session_id()), &session)) return pb::FS_BADSESSION;
    if (slot.slot() >= kMaxSlots) return pb::FS_INVAL;
    replay->client_id_ = session.client_id();
    replay->reclaim_until_ms_ = session.reclaim_until_ms();
    return replay->Load(txn, replay->row_->key());
  }

  uint64_t client_id() const { return client_id_; }
  uint64_t reclaim_until_ms() const { return reclaim_until_ms_; }
  const pb::SlotRecord& record() const { return record_; }

  // Answers an operation that has run as it was answered then. False: it has not run yet.
  bool Answer(uint32_t index, const pb::Operation& operation, pb::OperationResult* result,
              pb::Registers* registers) const {
    const pb::SlotRecord::Done* done = Find(index);
    if (done == nullptr) return false;
    if (done->fingerprint() != Fingerprint(*credentials_, operation)) {
      result->set_error(IsReplayKey(*slot_) ? pb::FS_SERVERFAULT : pb::FS_SEQ_FALSE_RETRY);
      return true;
    }
    *result = done->result();
    if (done->has_registers()) *registers = done->registers();
    return true;
  }

  // Whether a mutation ran that has not run before.
  bool changed() const { return changed_; }

  bool Full() const { return record_.done_size() >= static_cast<int>(kMaxOperations); }

  // A read beside a mutation: its answer is kept with that mutation's, because in a retry the way
  // may be gone (perhaps it was what removed it), and so may what was made. Reads with long answers
  // are run again. `registers`: after the read; a read behind the last mutation has to bring them
  // back by itself.
  void Remember(uint32_t index, const pb::Operation& operation, const pb::OperationResult& result,
                const pb::Registers& registers) {
    Read read{index, &operation, &result, {}};
    if (changed_) read.registers = registers;
    read_bytes_ += result.ByteSizeLong();
    reads_.push_back(std::move(read));
  }

  // That read failed, and so ends a request that would have changed something. That must stay so: a
  // copy of it that comes late shall not find otherwise and go on, when the client has long been
  // told.
  void StoreFailure(uint32_t index, const pb::Registers& registers) {
    if (reads_.empty() || reads_.back().index != index) return;  // it was a stored answer
    const Read failed = reads_.back();
    StoreReads();
    if (Find(index) == nullptr && !Full()) StoreRead(failed);
    if (Find(index) == nullptr) return;
    *record_.mutable_done(record_.done_size() - 1)->mutable_registers() = registers;
    changed_ = true;
  }

  void Store(uint32_t index, const pb::Operation& operation, const pb::OperationResult& result,
             const pb::Registers& registers) {
    StoreReads();
    pb::SlotRecord::Done* done = record_.add_done();
    done->set_operation_index(index);
    *done->mutable_result() = result;
    *done->mutable_registers() = registers;
    done->set_fingerprint(Fingerprint(*credentials_, operation));
    changed_ = true;
  }

  // Runs what has no stored answer by `run`, or sends it where an earlier copy went. In a shard
  // each short answer is kept at once and with its registers, because the segment may leave before
  // its mutation.
  void RunInShard(OperationContext& context, uint32_t index, const pb::Operation& operation,
                  absl::FunctionRef<void()> run, pb::OperationResult* result) {
    if (Answer(index, operation, result, &context.registers)) return;
    SlotNotes notes(context, &record_);
    if (notes.Follow(result)) return;
    if (Full()) return result->set_error(pb::FS_RESOURCE);
    run();
    if (result->error() == pb::FS_DETOUR) {
      changed_ |= notes.Keep(result);
    } else if (!context.unfinished &&
               (IsMutating(operation) || result->ByteSizeLong() <= kMaxShortReadBytes)) {
      Store(index, operation, *result, context.registers);
    }
  }

  // Puts the record beside the effects, unless the session went with this very segment.
  void Save(Transaction& txn) {
    const bool moves = row_.has_value() && row_->moves();
    if (!(changed_ || moves) || !KeepsResults(txn, *slot_)) return;
    if (changed_) StoreReads();
    row_->Put(txn, record_);
  }

 private:
  const pb::SlotRecord::Done* Find(uint32_t index) const {
    for (const auto& done : record_.done())
      if (done.operation_index() == index) return &done;
    return nullptr;
  }

  struct Read {
    uint32_t index = 0;
    const pb::Operation* operation = nullptr;
    const pb::OperationResult* result = nullptr;  // in the response
    std::optional<pb::Registers> registers;
  };

  // The record of an earlier request is of no use but for its sequence id, and seldom is it that of
  // this one: then alone is it parsed.
  pb::FsError Load(const Transaction& txn, const std::string& key) {
    const uint32_t sequence_id = slot_->sequence_id();
    std::string stored;
    if (!txn.Get(key, &stored)) {
      record_.set_sequence_id(sequence_id);
      return pb::FS_OK;
    }
    const uint32_t last = SequenceIdOf(stored).value_or(sequence_id);
    if (last == sequence_id && !record_.ParseFromString(stored)) CorruptRecord(key);
    if (last != sequence_id) record_.set_sequence_id(last);
    return Advance(sequence_id);
  }

  // NFSv4.0: any request may follow any other.
  pb::FsError LoadUnordered(const Transaction& txn) {
    const bool found = txn.GetRecord(row_->key(), &record_);
    if (found && record_.sequence_id() == slot_->sequence_id() &&
        record_.checksum() == slot_->checksum()) {
      return pb::FS_OK;
    }
    record_.Clear();
    record_.set_sequence_id(slot_->sequence_id());
    record_.set_checksum(slot_->checksum());
    return pb::FS_OK;
  }

  // RFC 8881 2.10.6.1: sequence ids wrap around, so their distance decides. A guest's slot may have
  // made billions of requests in other shards, so there only a short distance is one backwards.
  pb::FsError Advance(uint32_t sequence_id) {
    const int32_t distance = static_cast<int32_t>(sequence_id - record_.sequence_id());
    const bool was_away = IsGuest(client_id_) && distance < -kFarthestLateCopy;
    if (distance < 0 && !was_away) return pb::FS_SEQ_MISORDERED;
    if (distance != 0) {
      record_.Clear();
      record_.set_sequence_id(sequence_id);
    }
    return pb::FS_OK;
  }

  // All of them or none: what is not kept runs again and needs the registers that all set.
  void StoreReads() {
    const bool fits = read_bytes_ <= kMaxKeptReadBytes &&
                      record_.ByteSizeLong() + read_bytes_ <= kMaxSlotRecordBytes &&
                      static_cast<size_t>(record_.done_size()) + reads_.size() < kMaxOperations;
    for (size_t i = 0; fits && i < reads_.size(); ++i) StoreRead(reads_[i]);
    reads_.clear();
    read_bytes_ = 0;
  }

  void StoreRead(const Read& read) {
    pb::SlotRecord::Done* done = record_.add_done();
    done->set_operation_index(read.index);
    *done->mutable_result() = *read.result;
    done->set_fingerprint(Fingerprint(*credentials_, *read.operation));
    if (read.registers.has_value()) *done->mutable_registers() = *read.registers;
  }

  static constexpr int32_t kFarthestLateCopy = 1 << 24;  // in requests of its slot

  // What most requests need, so that their records take no memory from the heap.
  static constexpr size_t kArenaBytes = 4096;

  alignas(8) std::array<char, kArenaBytes> arena_block_;
  Arena arena_{arena_block_.data(), arena_block_.size()};
  uint64_t client_id_ = 0;
  uint64_t reclaim_until_ms_ = 0;
  const pb::SlotRef* slot_ = nullptr;
  std::optional<SlotRow> row_;
  const pb::Credentials* credentials_ = nullptr;
  pb::SlotRecord& record_ = *Arena::CreateMessage<pb::SlotRecord>(&arena_);
  bool changed_ = false;
  std::vector<Read> reads_;  // since the last mutation
  size_t read_bytes_ = 0;
};

// Runs or replays a mutation of a request with a slot.
void RunOnce(OperationContext& context, uint32_t group, uint32_t index,
             const pb::Operation& operation, SlotReplay* replay, pb::OperationResult* result) {
  if (replay->Answer(index, operation, result, &context.registers)) {
    const bool names_client = context.counts_owners && result->has_conflict();
    if (names_client && context.environment.rules >= kRulesReplayedDenials)
      IdentifyAgain(context, operation);
    return;
  }
  if (replay->Full()) return result->set_error(pb::FS_RESOURCE);
  RunOne(context, group, operation, result);
  if (context.unfinished) return;
  replay->Store(index, operation, *result, context.registers);
}

// Runs a read, or answers it as it was answered when the mutation beside it ran.
void RunRead(OperationContext& context, const pb::SegmentRequest& request, uint32_t index,
             const pb::Operation& operation, SlotReplay* replay, pb::OperationResult* result) {
  if (replay->Answer(index, operation, result, &context.registers)) return;
  RunUnkept(context, request, index, operation, result);
  replay->Remember(index, operation, *result, context.registers);
}

// Runs or replays one operation of a segment in an entry.
void RunAt(OperationContext& context, const pb::SegmentRequest& request, int position,
           SlotReplay* replay, pb::OperationResult* result) {
  const pb::Operation& operation = request.operations(position);
  const uint32_t index = request.first_operation_index() + static_cast<uint32_t>(position);
  const auto run = [&] { RunUnkept(context, request, index, operation, result); };
  if (context.visit != nullptr) context.visit->BeginOperation(position);
  if (!request.has_slot()) return run();
  if (context.visit != nullptr) return replay->RunInShard(context, index, operation, run, result);
  if (IsMutating(operation))
    return RunOnce(context, request.group(), index, operation, replay, result);
  RunRead(context, request, index, operation, replay, result);
  if (result->error() != pb::FS_OK) replay->StoreFailure(index, context.registers);
}

// Of a request whose results are kept nowhere (NFSv4.0, from an address that no client has), the
// next entry cannot know what ran. If there was no room for it behind others, it begins anew as the
// first. Otherwise it ends here. False: it must not run again.
bool MayRunAgain(OperationContext& context, const pb::SlotRef& slot, const SlotReplay& replay,
                 size_t mark, bool others_before) {
  if (!context.counts_owners || !replay.changed() || KeepsResults(context.txn, slot)) return true;
  if (others_before) context.txn.RollbackTo(mark);
  return others_before;
}

// Whether the next operation may wait for a recall. The segment then runs again, and has to find
// the results of its earlier mutations, which NFSv4.0 does not always keep.
bool MayAwaitRecall(const OperationContext& context, const pb::SegmentRequest& request,
                    const SlotReplay& replay) {
  return context.environment.rules >= kRulesAwaitedRecalls && request.wait_ms() != 0 &&
         request.has_slot() && !(context.counts_owners && replay.changed());
}

void RunSegment(Transaction& txn, ApplyEnvironment& environment, const pb::SegmentRequest& request,
                pb::SegmentResponse* response) {
  // The rows that are left of this entry may be few; another one begins with all of them.
  const bool others_before = txn.rows() + environment.entry_rows > environment.full_at;
  SlotReplay replay;
  if (request.has_slot()) {
    pb::FsError error = SlotReplay::Open(txn, request, environment.rules, &replay);
    if (error != pb::FS_OK) return Fail(error, response);
    response->set_overtaken(Overtaken(replay.record(), request) ||
                            OvertakenInAnyRow(txn, request, environment.rules));
  }
  *response->mutable_registers() = request.registers();
  OperationContext context{txn,
                           environment,
                           request.credentials(),
                           *response->mutable_registers(),
                           replay.client_id(),
                           replay.reclaim_until_ms()};
  context.counts_owners = IsReplayKey(request.slot());
  context.fs_id = request.fs_id();
  context.segment = &request;
  if (request.has_audit() && request.fs_id() != 0 && environment.rules >= kRulesFileAudit)
    context.audit = &request.audit();
  std::optional<ShardVisit> visit;
  if (IsShardVisit(request)) context.visit = &visit.emplace(ShardVisit{request, *response, false});
  const size_t mark = txn.Mark();
  bool may_run_again = true;
  RecallWait recall_wait{.max_age_ms = request.wait_ms()};
  for (int i = 0; i < request.operations_size(); ++i) {
    // What ran is in the slot's record, so that the segment can go on from here.
    context.unfinished = IsFull(txn, environment) &&
                         (others_before || (replay.changed() && KeepsResults(txn, request.slot())));
    if (context.unfinished) break;
    const pb::Operation& operation = request.operations(i);
    pb::OperationResult* result = response->add_results();
    context.recall_wait = MayAwaitRecall(context, request, replay) ? &recall_wait : nullptr;
    RunAt(context, request, i, &replay, result);
    // Another request than the slot's: nothing of it may happen, for the client sends it anew.
    if (result->error() == pb::FS_SEQ_FALSE_RETRY) {
      response->clear_decided();
      return txn.RollbackTo(mark);
    }
    if (result->error() == pb::FS_STALE) ReturnRevokedDelegations(context, request);
    if (result->error() != pb::FS_OK) break;
    if (!request.has_slot() && IsMutating(operation)) may_run_again = false;
  }
  if (context.unfinished && request.has_slot()) {
    may_run_again = MayRunAgain(context, request.slot(), replay, mark, others_before);
  }
  replay.Save(txn);
  if (!request.has_slot() || context.counts_owners) response->set_client_id(context.client_id);
  for (std::string& row : recall_wait.rows) response->add_awaited_recalls(std::move(row));
  if (context.unfinished && may_run_again && recall_wait.rows.empty()) response->Clear();
}

// A blob that came with a commit, and that nothing refers to now, will never be referred to: its
// commit was refused, or the slot had another blob's result for it, or it came too late. Whatever
// the slot has answered stays its answer, and neither sequence ids nor sessions come back; so later
// copies of the request fare no better. Only who sees that in the log knows it: the front-end that
// stored the blob may have had an earlier copy committed without hearing of it.
//
// A shard knows that only of a commit whose result it keeps. Any other may belong to another shard.
void CollectLeftBlobs(Transaction& txn, const ApplyEnvironment& environment,
                      const pb::SegmentRequest& request, const pb::SegmentResponse& response) {
  for (int i = 0; i < request.operations_size(); ++i) {
    const pb::Operation& operation = request.operations(i);
    if (IsSharded(request.fs_id()) &&
        (i >= response.results_size() || !response.results(i).has_write()))
      continue;
    if (!operation.has_write_commit() || !operation.write_commit().has_blob()) continue;
    CollectIfUnknown(txn, operation.write_commit().blob(),
                     static_cast<uint64_t>(environment.wall_time_ns / kNsPerMs));
  }
}

// The segment goes on to another group, which would not know that this one collects its blob.
bool BringsGarbage(const Transaction& txn, const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), [&txn](const pb::Operation& operation) {
    return operation.write_commit().has_blob() && !MayReferTo(txn, operation.write_commit().blob());
  });
}

}  // namespace

void ApplySegment(Transaction& txn, ApplyEnvironment& environment,
                  const pb::SegmentRequest& request, pb::SegmentResponse* response) {
  if (IsFull(txn, environment)) return;
  // Before anything else: the group that serves the file system may have run this very request.
  if (!ServesSegment(txn, environment, request)) {
    response->set_brings_garbage(BringsGarbage(txn, request));
    return Fail(pb::FS_MOVED, response);
  }
  if (IsShardVisit(request) && !EnterShard(txn, request, response)) return;
  const size_t mark = txn.Mark();
  // The drivers of owners and shards change rows outside any operation.
  if (!RunIsolated(txn, [&] { RunSegment(txn, environment, request, response); })) {
    response->Clear();
    return Fail(pb::FS_IO, response);
  }
  if (YieldToLeases(txn, environment, request, mark, response)) return;
  const bool has_ended = response->results_size() != 0 && response->awaited_recalls().empty();
  // Without a slot a commit may come again and succeed; in the system group none ever does.
  if (has_ended && request.has_slot() && request.group() != kSystemGroup) {
    CollectLeftBlobs(txn, environment, request, *response);
  }
  if (const FileSystemId leaving = LeavingFileSystem(txn, environment)) {
    NoteChangedRows(txn, leaving, mark);
  }
}

void ReadSegment(Transaction& txn, ApplyEnvironment& environment, const pb::SegmentRequest& request,
                 pb::SegmentResponse* response) {
  if (!ServesSegment(txn, environment, request)) return Fail(pb::FS_MOVED, response);
  if (IsShardVisit(request) && !EnterShard(txn, request, response)) return;
  const bool counts_owners = IsReplayKey(request.slot());
  const bool has_session = request.has_slot() && !counts_owners;
  if (has_session && !txn.Contains(keys::Session(request.slot().session_id())))
    return Fail(pb::FS_BADSESSION, response);
  pb::SlotRecord slot;
  if (request.has_slot() && request.tell_overtaken() &&
      txn.GetRecord(SlotRow(txn, request, environment.rules).key(), &slot)) {
    response->set_overtaken(Overtaken(slot, request));
  }
  if (OvertakenInAnyRow(txn, request, environment.rules)) response->set_overtaken(true);
  *response->mutable_registers() = request.registers();
  OperationContext context{txn, environment, request.credentials(), *response->mutable_registers(),
                           has_session ? ClientOfSession(request.slot().session_id()) : 0};
  context.counts_owners = counts_owners;
  context.fs_id = request.fs_id();
  context.segment = &request;
  context.is_leased_read = request.has_leased_read();
  std::optional<ShardVisit> visit;
  if (IsShardVisit(request)) context.visit = &visit.emplace(ShardVisit{request, *response, true});
  if (visit && IsShardedClient(request.host()))
    context.reading_client_id = ClientInShard(request.host(), ShardNumber(request.fs_id()));
  uint32_t index = request.first_operation_index();
  for (const pb::Operation& operation : request.operations()) {
    pb::OperationResult* result = response->add_results();
    if (IsMutating(operation)) return result->set_error(pb::FS_SERVERFAULT);
    if (visit) visit->BeginOperation(response->results_size() - 1);
    RunUnkept(context, request, index++, operation, result);
    if (counts_owners) response->set_client_id(context.client_id);
    if (result->error() != pb::FS_OK) return;
  }
}

}  // namespace openefs::metadata
