// Applies one batch of a change stream to a shard. Callers use Transfer::Write.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "proto/changes.pb.h"

namespace openefs::control {

// `transfer` is that of the shard, in the phase RECEIVING. Small extents are packed, so a copy
// needs no more metadata than its source. Blobs that an error leaves behind are removed by
// reconciliation.
absl::Status WriteChanges(const TransferContext& context, FileSystemId shard,
                          const pb::TransferResult& transfer, pb::ChangeBatch batch,
                          const std::function<absl::Status()>& await_turn);

}  // namespace openefs::control
