// The background jobs that sample usage.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeSampleMetersJob();

}  // namespace openefs::control
