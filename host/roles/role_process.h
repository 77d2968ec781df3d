// A role in a process of its own: it reads its configuration, serves metrics, renews its
// certificate, and reaches the other roles over the network.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/calls/security.h"
#include "common/config/role_config.h"
#include "common/ids.h"
#include "host/connection/metadata_members.h"
#include "host/connection/remarks.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// A core dump would put keys on a disk: the root key, or the data keys of a front-end.
void ForbidCoreDumps(const RoleConfig& config);

// Runs the role of `file` until SIGTERM. With `waits`, a missing `file` and a cluster that does not
// answer are no errors.
absl::Status RunRoleProcess(Role role, const std::string& file, bool waits, Remarks& remarks);

}  // namespace openefs
