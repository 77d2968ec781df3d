// The row that says how far the last transfer of a shard is.
#pragma once

#include "absl/functional/function_ref.h"
#include "metadata/state/context.h"
#include "proto/transfer.pb.h"

namespace openefs::metadata {

// The number of the transfer that empties a deleted file system.
inline constexpr uint64_t kFinalTransfer = UINT64_MAX;

// Empty if there never was one.
pb::TransferState LoadTransferState(const Transaction& txn, FileSystemId fs);
void EnterPhase(pb::TransferState::Phase phase, pb::TransferState* state);

// The frame of the operations of a transfer. FS_STALE: the file system is gone or being deleted.
// FS_NOT_SAME: a later transfer has begun. FS_DELAY: this one has not, and `begins` is false.
// Otherwise it runs `step`, then stores and reports the state.
[[nodiscard]] pb::FsError StepTransfer(OperationContext& context, uint64_t number, bool begins,
                                       pb::OperationResult* result,
                                       absl::FunctionRef<pb::FsError(pb::TransferState&)> step);

// Fills in `result`. FS_STALE as above.
[[nodiscard]] pb::FsError ReportTransfer(const OperationContext& context,
                                         pb::OperationResult* result);

}  // namespace openefs::metadata
