// What commands say about a file system that uses uploaded user groups.
#pragma once

#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// "on; 12 users, uploaded 2027-01-31 12:00 UTC", or that the account has no table.
absl::StatusOr<std::string> UserGroupsText(EfsCalls& calls);

}  // namespace openefs::cli
