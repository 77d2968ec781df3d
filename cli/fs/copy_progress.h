// Follows a file system that is being copied from another.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// Of the member `Copy` of a description: "from fs-..., 40%".
std::string CopyText(const boost::json::value& copy);

// Returns its description once it is available, and shows progress on standard error until then.
// ABORTED: the copy has failed or was cancelled.
absl::StatusOr<boost::json::object> AwaitCopy(EfsCalls& calls, const std::string& id);

}  // namespace openefs::cli
