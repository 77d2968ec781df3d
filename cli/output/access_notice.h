// Tells a user how the source of a restored file system or a replica restricts it.
#pragma once

#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// On standard error, with the commands that change it. Silent if there is no restriction.
void PrintInheritedAccessNotice(EfsCalls& calls, const std::string& id);

}  // namespace openefs::cli
