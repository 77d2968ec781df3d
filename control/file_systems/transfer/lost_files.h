// Names the files of a partial copy that lack data.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "proto/changes.pb.h"

namespace openefs::control {

// Finds their absolute paths in `state`, which is a snapshot's number or kLiveState. Files that
// were deleted by then do not count. Paths are users' bytes, and have about 16 KiB in all. Blocks.
absl::StatusOr<pb::LostFiles> FindLostFiles(const TransferContext& context, uint64_t state,
                                            const pb::LostData& lost);

}  // namespace openefs::control
