// A host whose disks and configuration have come to another machine. There the user `openefs` and
// the network interface can differ, and systemd knows nothing of the roles.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs {

// FAILED_PRECONDITION: the roles have never been set up on this machine, and the directory of the
// metadata node has not come with them.
absl::Status CheckMetadataHasCome(const HostOptions& options, const std::vector<HostRole>& roles);

// Gives the configuration and the disks to the user `openefs` of this machine, and lets the roles'
// units start at boot. It starts nothing, and can be repeated. It does nothing where the package's
// units are not meant.
absl::Status SetUpMachine(const HostOptions& options, const std::vector<HostRole>& roles);

}  // namespace openefs
