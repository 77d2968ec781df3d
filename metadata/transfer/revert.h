// Returns the live rows of a shard to an earlier state. No row leaves the shard and no blob is
// copied.
#pragma once

#include "metadata/state/context.h"
#include "proto/transfer.pb.h"

namespace openefs::metadata {

// One entry's part of the phase REVERTING. FS_NOENT: the base does not exist.
[[nodiscard]] pb::FsError RevertSomeRows(OperationContext& context, FileSystemId fs,
                                         pb::TransferState* state);

// For the purge of a deleted file system. Rows that a transfer has left may form no tree, so they
// are reverted to the empty state. True: that is done, or there never was a transfer.
[[nodiscard]] bool DiscardTransferredRows(OperationContext& context, FileSystemId fs);

}  // namespace openefs::metadata
