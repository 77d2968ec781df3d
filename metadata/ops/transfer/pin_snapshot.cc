#include "metadata/ops/transfer/pin_snapshot.h"

#include "metadata/contract/change_rows.h"
#include "metadata/contract/checksum_sum.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {

pb::FsError PinSnapshotOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  Transaction& txn = context.txn;
  const FileSystemId fs = context.fs_id;
  const pb::TransferSetup& setup = request.setup();
  if (setup.checksum_key().size() != kChecksumKeyBytes) return pb::FS_INVAL;
  return StepTransfer(context, request.number(), /*begins=*/false, result, [&](auto& state) {
    if (state.phase() < pb::TransferState::QUIESCED) return pb::FS_DELAY;
    if (state.phase() > pb::TransferState::QUIESCED) return pb::FS_OK;
    const bool has_base = setup.base() == kEmptyState || OpenView(txn, fs, setup.base()) != nullptr;
    if (!has_base || OpenView(txn, fs, setup.pin()) == nullptr) return pb::FS_NOENT;
    pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
    head.set_pin(setup.pin());
    head.set_transferring(true);
    StoreSnapshotHead(txn, fs, head);
    *state.mutable_setup() = setup;
    if (ShardNumber(fs) == 0)
      state.mutable_setup()->set_root_generation(MustLoad(txn, fs, kRootInode).record.generation());
    EnterPhase(pb::TransferState::REVERTING, &state);
    return pb::FS_OK;
  });
}

}  // namespace openefs::metadata
