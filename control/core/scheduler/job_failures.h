// The metric on which the alert for background jobs rests.
#pragma once

#include "common/metrics/metrics.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

inline metrics::Counter& FailuresOf(const Job& job) {
  return metrics::GetCounter("openefs_job_failures_total", "Failed rounds of background jobs",
                             {{"job", job.name()}});
}

}  // namespace openefs::control
