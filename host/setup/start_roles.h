// Starts the roles of this host and waits until they serve.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs {

// Whether systemd runs, and the configuration is where its units look.
bool UnitsAreMeant(const HostOptions& options);

// Has systemd start them. Where its units are not meant, notes which commands somebody else must
// run.
absl::Status StartRoles(const HostOptions& options, const std::vector<HostRole>& roles,
                        Remarks& remarks);

// The same for roles that may be running: they stop, and start with their present configuration.
absl::Status RestartRoles(const HostOptions& options, const std::vector<HostRole>& roles,
                          Remarks& remarks);

// Until the role does what it is for: a metadata node votes in every group, a data node is in the
// cluster map, a front-end answers clients. UNAVAILABLE: it has failed, with the last line that it
// said, or takes longer than the options allow. FAILED_PRECONDITION: another server has its port.
absl::Status AwaitRole(const HostOptions& options, const HostRole& role);

}  // namespace openefs
