// What `openefs cluster status` prints for people: the verdict, then tables.
#pragma once

#include "control/health/status/observation.h"

namespace openefs::cli {

void PrintClusterStatus(const control::Observation& seen);

}  // namespace openefs::cli
