#include "metadata/ops/transfer/begin_transfer.h"

#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/versions.h"
#include "metadata/state/delegations.h"
#include "metadata/state/snapshot_table.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {
namespace {

pb::FsError TakeOverShard(OperationContext& context, const pb::BeginTransfer& request,
                          pb::TransferState* state) {
  const pb::TransferState::Phase phase = state->phase();
  const bool is_running = phase != pb::TransferState::NONE && phase != pb::TransferState::DONE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, context.fs_id);
  if (head.read_only() && !request.preempt()) return pb::FS_ROFS;
  if (is_running && (!request.preempt() || phase >= pb::TransferState::COMMITTED))
    return pb::FS_DELAY;
  // The earlier transfer may be taking a snapshot of rows that are about to be reverted.
  if (is_running) Thaw(&head);
  head.set_hold(pb::SnapshotHead::WRITERS);
  head.set_read_only(head.read_only() || request.read_only());
  StoreSnapshotHead(context.txn, context.fs_id, head);
  state->Clear();
  state->set_number(request.number());
  state->set_phase(pb::TransferState::RECALLING);
  return pb::FS_OK;
}

// Passes over the delegations follow each other until one finds none.
void RecallForTransfer(OperationContext& context, pb::TransferState* state) {
  constexpr size_t kDelegationsPerEntry = 256;
  const std::string prefix = keys::Prefix(context.fs_id, KeyTag::kDelegationByFile);
  const std::vector<std::string> held =
      FirstKeys(context.txn, prefix + state->cursor(), PrefixEnd(prefix), kDelegationsPerEntry);
  if (held.empty() && state->cursor().empty())
    return EnterPhase(pb::TransferState::QUIESCED, state);
  InodeId last = 0;
  for (const std::string& row : held) {
    if (InodeOfRow(row) == last) continue;
    last = InodeOfRow(row);
    Inode file = MustLoad(context.txn, context.fs_id, last);
    (void)YieldDelegations(context, &file);  // the next pass sees what is left
  }
  state->set_cursor(held.size() < kDelegationsPerEntry ? "" : EncodeU64(last + 1));
}

}  // namespace

pb::FsError BeginTransferOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  return StepTransfer(context, request.number(), /*begins=*/true, result, [&](auto& state) {
    if (state.number() != request.number()) {
      const pb::FsError error = TakeOverShard(context, request, &state);
      if (error != pb::FS_OK) return error;
    }
    if (state.phase() == pb::TransferState::RECALLING) RecallForTransfer(context, &state);
    return pb::FS_OK;
  });
}

}  // namespace openefs::metadata
