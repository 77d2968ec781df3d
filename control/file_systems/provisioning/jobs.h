// The background jobs that finish the creation and deletion of resources.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"
#include "control/file_systems/transfer/transfer_context.h"

namespace openefs::control {

std::unique_ptr<Job> MakeSettleFileSystemsJob();
std::unique_ptr<Job> MakeReleaseAddressesJob();
std::unique_ptr<Job> MakeBeginClusterJob(RootKeyPtr root_key, metadata::KeyServicePtr outside_kms,
                                         RandomSource* random);
// Fills new file systems from snapshots (control/file_systems/transfer/copy.h).
std::unique_ptr<Job> MakeCopyFileSystemsJob(FindDataHome find_home);

}  // namespace openefs::control
