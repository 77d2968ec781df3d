// The background jobs that rotate, rewrap and remove keys.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// `role_authority`: the certificate (PEM) by which the roles know each other; empty: they call in
// clear.
std::unique_ptr<Job> MakeSealAnewJob(RootKeyPtr root_key, std::string role_authority);
std::unique_ptr<Job> MakeRewrapDataKeysJob(RootKeyPtr root_key);
std::unique_ptr<Job> MakeRotateMasterKeysJob(RootKeyPtr root_key);
std::unique_ptr<Job> MakeRemoveMasterKeysJob();

}  // namespace openefs::control
