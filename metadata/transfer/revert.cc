#include "metadata/transfer/revert.h"

#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/shard_table.h"
#include "metadata/transfer/diff.h"
#include "metadata/transfer/kept_quotas.h"
#include "metadata/transfer/row_applier.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {
namespace {

void CloseShard(Transaction& txn, FileSystemId fs) {
  if (!IsSharded(fs)) return;
  pb::ShardRecord shard = LoadShard(txn, fs);
  shard.set_purging(true);
  StoreShard(txn, fs, shard);
}

// Without a pin, this keeps clients and background work away from the rows.
void SetTransferring(Transaction& txn, FileSystemId fs, bool transferring) {
  pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  head.set_transferring(transferring);
  StoreSnapshotHead(txn, fs, head);
}

}  // namespace

pb::FsError RevertSomeRows(OperationContext& context, FileSystemId fs, pb::TransferState* state) {
  pb::ReadDiff read;
  read.set_from(kLiveState);
  read.set_to(state->setup().base());
  read.set_after(state->cursor());
  read.set_max_keys(kMaxAppliedRows);
  pb::DiffResult page;
  if (const pb::FsError error = DiffStates(context.txn, fs, read, &page); error != pb::FS_OK)
    return error;
  // With many snapshots the diff alone may use up the usual budget.
  const uint64_t pause_at = context.txn.rows() + kPauseRows;
  const uint64_t examined = state->examined_keys() + page.examined_keys();
  const bool keeps_quotas = KeepsQuotas(context.environment, state->setup());
  RowApplier applier(context, fs, state);
  for (const pb::DiffResult::Row& row : page.rows()) {
    if (context.txn.rows() >= pause_at) return pb::FS_OK;
    if (keeps_quotas && static_cast<ChangeTag>(row.key()[0]) == ChangeTag::kQuota) {
      KeepQuota(context.txn, fs, row);
      state->set_cursor(row.key());
      continue;
    }
    const absl::Status applied = applier.Apply(row.key(), row.has_value() ? &row.value() : nullptr);
    if (!applied.ok()) return absl::IsUnavailable(applied) ? pb::FS_OK : pb::FS_INVAL;
    state->set_examined_keys(state->examined_keys() + 1);
  }
  state->set_examined_keys(examined);
  state->set_cursor(page.next());
  if (page.last()) {
    const bool receives = state->setup().has_stream();
    EnterPhase(receives ? pb::TransferState::RECEIVING : pb::TransferState::APPLIED, state);
  }
  return pb::FS_OK;
}

bool DiscardTransferredRows(OperationContext& context, FileSystemId fs) {
  if (context.environment.rules < kRulesSnapshots) return true;
  pb::TransferState state = LoadTransferState(context.txn, fs);
  if (state.number() == 0) return true;
  if (state.number() != kFinalTransfer) {
    CloseShard(context.txn, fs);
    state.Clear();
    state.set_number(kFinalTransfer);
    state.set_phase(pb::TransferState::REVERTING);
  }
  if (state.phase() != pb::TransferState::REVERTING) return true;
  (void)RevertSomeRows(context, fs, &state);  // deleting rows cannot fail
  SetTransferring(context.txn, fs, state.phase() == pb::TransferState::REVERTING);
  context.txn.PutRecord(keys::TransferState(fs), state);
  return false;
}

}  // namespace openefs::metadata
