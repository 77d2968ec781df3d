// Applies one batch of a change stream to a shard. Callers use Transfer::Write.
#pragma once

#include "absl/status/status.h"
#include "control/transfer/transfer_context.h"
#include "proto/changes.pb.h"

namespace openefs::control {

// `state` is that of the shard, in the phase RECEIVING. Blobs that an error leaves behind are
// removed by reconciliation.
absl::Status WriteChanges(const TransferContext& context, FileSystemId shard,
                          const pb::TransferState& state, pb::ChangeBatch batch);

}  // namespace openefs::control
