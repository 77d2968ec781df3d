// The background job that ends forgotten maintenance.
#pragma once

#include <memory>

#include "control/core/scheduler/job.h"

namespace openefs::control {

std::unique_ptr<Job> MakeExpireMaintenanceJob();

}  // namespace openefs::control
