// What the second data disk of a single host is used for.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "host/setup/host_roles.h"

namespace openefs::cli {

// Before the data node of `new_disk` starts. It would hold a second copy and add no room, so if the
// first disk is nearly full and smaller, that is drained to it instead. Prints which of the two
// happens, and nothing if this is not the second disk of a single host.
absl::Status PlanSecondDisk(const HostOptions& options, const std::vector<HostRole>& roles,
                            const HostRole& new_disk);

}  // namespace openefs::cli
