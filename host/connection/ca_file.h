// A file of certificate authorities that an operator names, and the cluster keeps.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs {

// Only its certificates, as PEM: no comment, and no key that the file may hold beside them.
// INVALID_ARGUMENT: it has none, a damaged one, or too many.
absl::StatusOr<std::string> ReadCaFile(const std::string& path);

}  // namespace openefs
