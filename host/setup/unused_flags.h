// `cluster init` and `join` never rewrite a configuration, so a flag may be unable to take effect.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/setup/host_roles.h"

namespace openefs {

// FAILED_PRECONDITION if `flag` was given and no role's configuration reflects it. `key` is the
// configuration key to edit instead.
absl::Status CheckFlagApplies(const HostOptions& options, const std::vector<HostRole>& roles,
                              const std::string& flag, const std::string& key,
                              const std::function<bool(const RoleConfig&)>& reflects);

// The same for all flags of HostOptions. `roles` includes the new ones. A flag for a role that the
// host does not get is only warned about, because scripts pass the same flags to all hosts.
absl::Status CheckHostFlagsApply(const HostOptions& options, const std::vector<HostRole>& roles,
                                 Remarks& remarks);

}  // namespace openefs
