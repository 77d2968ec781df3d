// Shard 0 decides. It is the first to begin, to pin and to commit, and the last to be done, so its
// state tells a successor what to do with the others.
#include "control/file_systems/transfer/transfer.h"

#include <algorithm>

#include "common/random.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "common/violations.h"
#include "control/file_systems/transfer/shard_calls.h"
#include "control/file_systems/transfer/write_changes.h"
#include "metadata/contract/checksum_sum.h"
#include "metadata/contract/lost_data.h"

namespace openefs::control {
namespace {

// Entries in one call of Prepare or Abort, besides one for each shard. Callers report progress
// between calls.
constexpr size_t kRevertEntriesPerCall = 16;
// Between two passes over the delegations that clients have not returned yet.
constexpr int64_t kRecallPollMs = 100;

std::vector<FileSystemId> ShardIdsFrom(FileSystemId fs, uint32_t first) {
  std::vector<FileSystemId> shards;
  for (uint32_t shard = first; shard < ShardCount(fs); ++shard)
    shards.push_back(ShardId(fs, shard));
  return shards;
}

absl::StatusOr<pb::TransferResult> StepShard(const TransferContext& context, uint32_t shard,
                                             const pb::Operation& operation) {
  const auto result =
      CallShard(context.metadata, context.signal, ShardId(context.fs, shard), operation);
  if (!result.ok()) return result.status();
  return result->transfer();
}

pb::Operation ReadTransferOperation() {
  pb::Operation read;
  read.mutable_read_transfer();
  return read;
}

// Repeats `operation` in those of `shards` that have not reached `phase`. False: some are left
// after about `max_calls`.
absl::StatusOr<bool> DriveShards(const TransferContext& context, std::vector<FileSystemId> shards,
                                 const pb::Operation& operation, pb::TransferState::Phase phase,
                                 size_t max_calls = SIZE_MAX) {
  for (size_t calls = 0; !shards.empty() && calls < max_calls;) {
    const auto results = CallShards(context.metadata, context.signal, shards, operation);
    if (!results.ok()) return results.status();
    std::vector<FileSystemId> behind;
    for (size_t i = 0; i < shards.size(); ++i) {
      if ((*results)[i].transfer().state().phase() < phase) behind.push_back(shards[i]);
    }
    shards = std::move(behind);
    calls += shards.size();
  }
  return shards.empty();
}

// `final_pin` counts only if the transfer is not committed yet.
absl::Status CompleteTransfer(const TransferContext& context, uint64_t number, uint64_t final_pin) {
  pb::Operation operation;
  pb::EndTransfer& end = *operation.mutable_end_transfer();
  end.set_number(number);
  end.set_phase(pb::TransferState::COMMITTED);
  end.set_final_pin(final_pin);
  const auto decision = StepShard(context, 0, operation);
  if (!decision.ok() || decision->state().phase() == pb::TransferState::DONE)
    return decision.status();
  end.set_final_pin(decision->state().final_pin());
  const auto reach = [&](pb::TransferState::Phase phase, std::vector<FileSystemId> shards) {
    end.set_phase(phase);
    return DriveShards(context, std::move(shards), operation, phase).status();
  };
  OPENEFS_RETURN_IF_ERROR(reach(pb::TransferState::COMMITTED, ShardIdsFrom(context.fs, 1)));
  OPENEFS_RETURN_IF_ERROR(reach(pb::TransferState::SWITCHED, ShardIdsFrom(context.fs, 0)));
  OPENEFS_RETURN_IF_ERROR(reach(pb::TransferState::DONE, ShardIdsFrom(context.fs, 1)));
  return reach(pb::TransferState::DONE, {ShardId(context.fs, 0)});
}

absl::Status CheckTransferNumber(const pb::TransferState& state, uint64_t number) {
  if (state.number() < number) return absl::UnavailableError("the transfer has not begun");
  if (state.number() == number) return absl::OkStatus();
  return absl::AbortedError("another restore or replication has taken over the file system");
}

}  // namespace

absl::StatusOr<pb::TransferResult> LastTransfer(const TransferContext& context) {
  return StepShard(context, 0, ReadTransferOperation());
}

// The random bits keep two callers from taking each other's transfer for their own.
absl::StatusOr<uint64_t> NextTransferNumber(const TransferContext& context) {
  constexpr int kRandomBits = 24;
  const auto shards = CallShards(context.metadata, context.signal, ShardIdsFrom(context.fs, 0),
                                 ReadTransferOperation());
  if (!shards.ok()) return shards.status();
  uint64_t serial = 0;  // shard 0 has the highest, unless it went back in time
  for (const pb::OperationResult& shard : *shards)
    serial = std::max(serial, (shard.transfer().state().number() >> kRandomBits) + 1);
  return serial << kRandomBits | SystemRandom::Get()->Next64() % (uint64_t{1} << kRandomBits);
}

absl::StatusOr<uint64_t> PinnedSnapshot(const TransferContext& context) {
  const auto last = LastTransfer(context);
  if (!last.ok()) return last.status();
  return last->pin();
}

absl::StatusOr<std::optional<pb::TransferResult>> Transfer::Quiesce(bool preempt, bool read_only) {
  auto first = LastTransfer(context_);
  if (!first.ok()) return first.status();
  const pb::TransferState last = first->state();
  if (last.number() == number_ && last.phase() > pb::TransferState::QUIESCED)
    return std::optional(*first);
  if (last.phase() == pb::TransferState::COMMITTED || last.phase() == pb::TransferState::SWITCHED)
    OPENEFS_RETURN_IF_ERROR(CompleteTransfer(context_, last.number(), last.final_pin()));
  pb::Operation operation;
  pb::BeginTransfer& begin = *operation.mutable_begin_transfer();
  begin.set_number(number_);
  begin.set_preempt(preempt);
  begin.set_read_only(read_only);
  do {  // one pass over the delegations, which Max I/O does not have
    first = StepShard(context_, 0, operation);
    if (!first.ok()) return first.status();
  } while (first->state().phase() == pb::TransferState::RECALLING &&
           !first->state().cursor().empty());
  if (first->state().phase() == pb::TransferState::RECALLING) {
    context_.signal->Sleep(kRecallPollMs);
    return std::optional<pb::TransferResult>();
  }
  begin.set_preempt(true);
  OPENEFS_RETURN_IF_ERROR(
      DriveShards(context_, ShardIdsFrom(context_.fs, 1), operation, pb::TransferState::QUIESCED)
          .status());
  return std::optional(*first);
}

absl::StatusOr<bool> Transfer::PinAndRevert(pb::TransferSetup setup) {
  setup.set_checksum_key(SystemRandom::Get()->Bytes(metadata::kChecksumKeyBytes));
  pb::Operation pin;
  pin.mutable_pin_snapshot()->set_number(number_);
  *pin.mutable_pin_snapshot()->mutable_setup() = setup;
  const auto first = StepShard(context_, 0, pin);
  if (!first.ok()) return first.status();
  setup = first->state().setup();
  *pin.mutable_pin_snapshot()->mutable_setup() = setup;
  OPENEFS_RETURN_IF_ERROR(
      DriveShards(context_, ShardIdsFrom(context_.fs, 1), pin, pb::TransferState::REVERTING)
          .status());
  pb::Operation revert;
  revert.mutable_revert_rows()->set_number(number_);
  revert.mutable_revert_rows()->set_undoes(setup.base() == setup.pin());
  return DriveShards(context_, ShardIdsFrom(context_.fs, 0), revert, pb::TransferState::RECEIVING,
                     kRevertEntriesPerCall + ShardCount(context_.fs));
}

absl::StatusOr<uint64_t> Transfer::TakeSnapshot(const NewSnapshot& snapshot) {
  const auto taken = catalog_.Take(snapshot, number_);
  if (!taken.ok()) return taken.status();
  return taken->number();
}

absl::StatusOr<bool> Transfer::Prepare(const TransferPlan& plan) {
  const auto quiesced = Quiesce(/*preempt=*/plan.replica, /*read_only=*/plan.replica);
  if (!quiesced.ok()) return quiesced.status();
  const std::optional<pb::TransferResult>& first = *quiesced;
  if (!first.has_value()) return false;
  if (first->state().phase() >= pb::TransferState::COMMITTED) return true;
  const pb::TransferSetup& begun = first->state().setup();
  if (first->state().phase() > pb::TransferState::QUIESCED &&
      (begun.base() != plan.base || begun.has_stream() != plan.has_stream))
    return InvariantViolation("the transfer began from another state than its record names");
  const absl::StatusOr<uint64_t> pin = first->pin() != 0 ? first->pin() : TakeSnapshot(plan.before);
  if (!pin.ok()) return pin.status();
  pb::TransferSetup setup;
  setup.set_pin(*pin);
  setup.set_base(plan.base);
  setup.set_has_stream(plan.has_stream);
  return PinAndRevert(setup);
}

absl::StatusOr<std::vector<pb::TransferState>> Transfer::ReadStates() const {
  const auto results = CallShards(context_.metadata, context_.signal, ShardIdsFrom(context_.fs, 0),
                                  ReadTransferOperation());
  if (!results.ok()) return results.status();
  std::vector<pb::TransferState> states;
  for (const pb::OperationResult& result : *results) {
    states.push_back(result.transfer().state());
    OPENEFS_RETURN_IF_ERROR(CheckTransferNumber(states.back(), number_));
  }
  return states;
}

absl::StatusOr<std::vector<ShardPosition>> Transfer::Positions() const {
  const auto states = ReadStates();
  if (!states.ok()) return states.status();
  std::vector<ShardPosition> positions;
  for (const pb::TransferState& state : *states) {
    positions.push_back({state.phase() == pb::TransferState::RECEIVING ? state.cursor() : "",
                         state.phase() >= pb::TransferState::APPLIED, state.examined_keys()});
  }
  return positions;
}

absl::Status Transfer::Write(uint32_t shard, pb::ChangeBatch batch,
                             const std::function<absl::Status()>& await_turn) const {
  if (shard >= ShardCount(context_.fs))
    return absl::InvalidArgumentError("the change stream has more shards than the file system");
  const auto read = StepShard(context_, shard, ReadTransferOperation());
  if (!read.ok()) return read.status();
  const pb::TransferState& state = read->state();
  OPENEFS_RETURN_IF_ERROR(CheckTransferNumber(state, number_));
  if (state.phase() < pb::TransferState::RECEIVING)
    return absl::UnavailableError("the transfer is not prepared");
  if (state.phase() > pb::TransferState::RECEIVING) return absl::OkStatus();
  return WriteChanges(context_, ShardId(context_.fs, shard), *read, std::move(batch), await_turn);
}

absl::StatusOr<pb::LostData> Transfer::Lost() const {
  const auto states = ReadStates();
  if (!states.ok()) return states.status();
  pb::LostData lost;
  for (const pb::TransferState& state : *states) metadata::AppendLostData(state.lost(), &lost);
  return lost;
}

absl::Status Transfer::Verify() const {
  const auto states = ReadStates();
  if (!states.ok()) return states.status();
  uint64_t sum = 0;
  for (const pb::TransferState& state : *states) {
    if (state.phase() < pb::TransferState::APPLIED)
      return absl::InvalidArgumentError("the change stream is incomplete");
    sum = metadata::AddChecksums(sum, state.checksum());
  }
  if (sum == 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the change stream is inconsistent: its names, inodes and data do not match");
}

absl::Status Transfer::Commit() {
  OPENEFS_RETURN_IF_ERROR(Verify());
  return CompleteTransfer(context_, number_, 0);
}

absl::Status Transfer::CommitAsReplica(const NewSnapshot& snapshot) {
  OPENEFS_RETURN_IF_ERROR(Verify());
  const auto pin = TakeSnapshot(snapshot);
  return pin.ok() ? CompleteTransfer(context_, number_, *pin) : pin.status();
}

absl::StatusOr<bool> Transfer::Abort(bool keep_pin) {
  const auto quiesced = Quiesce(/*preempt=*/true, /*read_only=*/false);
  if (!quiesced.ok()) return quiesced.status();
  const std::optional<pb::TransferResult>& first = *quiesced;
  if (!first.has_value()) return false;
  if (first->pin() != 0 && first->state().phase() < pb::TransferState::COMMITTED) {
    pb::TransferSetup setup;
    setup.set_pin(first->pin());
    setup.set_base(first->pin());
    auto reverted = PinAndRevert(setup);
    if (!reverted.ok() || !*reverted) return reverted;
  }
  OPENEFS_RETURN_IF_ERROR(CompleteTransfer(context_, number_, keep_pin ? first->pin() : 0));
  return true;
}

}  // namespace openefs::control
