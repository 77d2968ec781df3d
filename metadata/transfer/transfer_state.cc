#include "metadata/transfer/transfer_state.h"

#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {

pb::TransferState LoadTransferState(const Transaction& txn, FileSystemId fs) {
  pb::TransferState state;
  (void)txn.GetRecord(keys::TransferState(fs), &state);
  return state;
}

void EnterPhase(pb::TransferState::Phase phase, pb::TransferState* state) {
  state->set_phase(phase);
  state->clear_cursor();
  state->clear_recount();
}

pb::FsError ReportTransfer(const OperationContext& context, pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  pb::TransferResult& report = *result->mutable_transfer();
  *report.mutable_state() = LoadTransferState(context.txn, fs);
  report.set_pin(LoadSnapshotHead(context.txn, fs).pin());
  const bool exists = IsSharded(fs) ? IsShardInUse(context.txn, fs) : IsFormatted(context.txn, fs);
  return exists && report.state().number() != kFinalTransfer ? pb::FS_OK : pb::FS_STALE;
}

pb::FsError StepTransfer(OperationContext& context, uint64_t number, bool begins,
                         pb::OperationResult* result,
                         absl::FunctionRef<pb::FsError(pb::TransferState&)> step) {
  if (number == 0 || number == kFinalTransfer) return pb::FS_INVAL;
  if (const pb::FsError error = ReportTransfer(context, result); error != pb::FS_OK) return error;
  pb::TransferState state = result->transfer().state();
  if (number < state.number()) return pb::FS_NOT_SAME;
  if (number > state.number() && !begins) return pb::FS_DELAY;
  if (const pb::FsError error = step(state); error != pb::FS_OK) return error;
  context.txn.PutRecord(keys::TransferState(context.fs_id), state);
  return ReportTransfer(context, result);
}

}  // namespace openefs::metadata
