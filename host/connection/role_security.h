// The certificates that a configuration names, for calls to other roles.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "common/config/role_config.h"

namespace openefs {

// A line that was forgotten in `file` must not leave disks or calls in clear. FAILED_PRECONDITION
// names it.
absl::Status CheckEncrypts(const RoleConfig& config, const std::string& file);

// For a process of the role that the configuration is for. Makes the certificate first if there is
// none and the role has the root key. Null, and one warning: it names no
// certificate, and calls are in clear. FAILED_PRECONDITION, in one line: a file cannot be used, or
// the certificate is another role's, node's or cluster's.
absl::StatusOr<calls::SecurityPtr> LoadRoleSecurity(const RoleConfig& config);

// For a subcommand, which shows the certificate of whatever role the configuration is for.
absl::StatusOr<calls::SecurityPtr> BorrowRoleSecurity(const RoleConfig& config);

}  // namespace openefs
