// The last step of a restore in place. The shards have kept all limits. Here a directory that has
// returned gets the quota that it had in the snapshot, and one that is gone loses its quota.
#pragma once

#include "absl/status/statusor.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "proto/restore.pb.h"

namespace openefs::control {

// Does a bounded part of the work, and notes progress and outcome in `restore`. `safety` is the
// number of the safety snapshot. False: call it again.
absl::StatusOr<bool> RestoreDirectoryQuotas(const TransferContext& context, uint64_t safety,
                                            pb::SnapshotRestore* restore);

}  // namespace openefs::control
