// What `cluster status` finds out about the host on which it runs.
#pragma once

#include <string>

#include "control/health/status/observation.h"

namespace openefs {

// Nothing, unless `config` is the file of one of this host's roles.
control::Observation::OwnHost InspectOwnHost(const std::string& config,
                                             const control::Observation& seen);

}  // namespace openefs
