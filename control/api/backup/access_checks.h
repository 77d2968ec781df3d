// The permissions that a request to AWS Backup needs. No role is assumed, so the caller also needs
// those that AWS demands of IamRoleArn.
#pragma once

#include "control/api/auth/permission.h"

namespace openefs::control::backup {

absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const ApiAction& action);

}  // namespace openefs::control::backup
