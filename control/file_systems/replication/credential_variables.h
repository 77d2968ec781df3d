// An access key in a file of variable assignments, such as the output of `openefs access create`.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/web/http/signature.h"

namespace openefs::control {

// Finds AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY as shells, .env files and AWS's credentials
// file assign them, and skips comments. INVALID_ARGUMENT: one is missing or has two values. The
// message never quotes the file, which holds a secret. Other errors are ReadTextFile's.
absl::StatusOr<Credentials> ReadCredentialVariables(const std::string& path);

}  // namespace openefs::control
