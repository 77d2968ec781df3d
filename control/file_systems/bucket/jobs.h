// The background jobs of a cluster with a bucket.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"
#include "control/file_systems/bucket/bucket.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "control/file_systems/provisioning/transfer_room.h"

namespace openefs::control {

// Garbage waits for so many rounds of an hour.
inline constexpr uint64_t kRoundsBeforeDeletion = 168;

std::unique_ptr<Job> MakeSweepBucketJob(RootKeyPtr root_key, ConnectObjects connect = MakeS3Store);
std::unique_ptr<Job> MakeMoveColdDataJob(HomeOf home_of);
std::unique_ptr<Job> MakeRelieveDisksJob(
    std::function<SurveyDisks(JobContext&)> survey = SurveyDisksFor);

}  // namespace openefs::control
