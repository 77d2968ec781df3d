// Random ids that are kept in a file: of the cluster of `dev`, and of a host that joins.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs {

// The id kept in `path`; makes one, durably, if the file is not there.
absl::StatusOr<std::string> LoadOrCreateId(const std::string& path);

}  // namespace openefs
