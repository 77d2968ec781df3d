// What `cluster init` says at its end.
#pragma once

#include <vector>

#include "host/setup/host_roles.h"

namespace openefs::cli {

// On standard error. Each command can be pasted as it is.
void PrintNextSteps(const std::vector<HostRole>& roles, bool awaits_hosts, bool has_subnets);

}  // namespace openefs::cli
