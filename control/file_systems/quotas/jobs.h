// The background job of quotas.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeTendQuotasJob();

}  // namespace openefs::control
