#include "metadata/ops/transfer/end_transfer.h"

#include "metadata/schema/quotas.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/inode.h"
#include "metadata/state/stale_opens.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {
namespace {

pb::FsError CommitTransfer(OperationContext& context, uint64_t final_pin,
                           pb::TransferState* state) {
  const FileSystemId fs = context.fs_id;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  const bool is_untouched = state->phase() == pb::TransferState::QUIESCED && head.pin() == 0;
  if (state->phase() != pb::TransferState::APPLIED && !is_untouched) return pb::FS_DELAY;
  if (final_pin != 0 && OpenView(context.txn, fs, final_pin) == nullptr) return pb::FS_NOENT;
  // No client may see one shard switched and then another that is not.
  if (IsSharded(fs)) head.set_hold(pb::SnapshotHead::EVERYBODY);
  StoreSnapshotHead(context.txn, fs, head);
  state->set_final_pin(final_pin);
  EnterPhase(pb::TransferState::COMMITTED, state);
  return pb::FS_OK;
}

void SwitchClients(OperationContext& context, pb::TransferState* state) {
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, context.fs_id);
  head.set_pin(state->final_pin());
  head.set_read_only(head.pin() != 0);
  head.set_epoch(head.epoch() + 1);
  head.clear_hold();
  head.clear_transferring();
  StoreSnapshotHead(context.txn, context.fs_id, head);
  if (head.pin() == 0) ExpireQuotaGrants(context.txn, context.fs_id);
  EnterPhase(pb::TransferState::SWITCHED, state);
}

// The oldest open of a file stands for all of them.
void EndOpensOfLostFiles(OperationContext& context, pb::TransferState* state) {
  const std::string prefix = keys::Prefix(context.fs_id, KeyTag::kStateByFile);
  while (!MustPause(context)) {
    const auto next = FirstKeys(context.txn, prefix + state->cursor(), PrefixEnd(prefix), 1);
    if (next.empty()) return EnterPhase(pb::TransferState::DONE, state);
    KeyReader key(next[0]);
    key.SkipPrefix();
    const uint64_t file_id = key.U64();
    pb::StateRecord open;
    if (!context.txn.GetRecord(keys::State(key.U64()), &open)) CorruptRecord(next[0]);
    Inode file;
    const bool exists =
        open.file().snapshot() != 0 ||
        (LoadFile(context.txn, open.file(), &file) == pb::FS_OK && file.IsRegular());
    if (!exists && !EndOpensOfFiles(context, context.fs_id, file_id, file_id + 1)) return;
    state->set_cursor(EncodeU64(file_id + 1));
  }
}

}  // namespace

pb::FsError EndTransferOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const pb::TransferState::Phase phase = request.phase();
  if (phase < pb::TransferState::COMMITTED || phase > pb::TransferState::DONE) return pb::FS_INVAL;
  return StepTransfer(context, request.number(), /*begins=*/false, result, [&](auto& state) {
    if (state.phase() >= phase) return pb::FS_OK;
    if (phase == pb::TransferState::COMMITTED)
      return CommitTransfer(context, request.final_pin(), &state);
    if (state.phase() + 1 != phase) return pb::FS_DELAY;
    phase == pb::TransferState::SWITCHED ? SwitchClients(context, &state)
                                         : EndOpensOfLostFiles(context, &state);
    return pb::FS_OK;
  });
}

}  // namespace openefs::metadata
