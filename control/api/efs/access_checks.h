// The resources on which policies judge the actions of EFS and of openefs itself.
#pragma once

#include "absl/status/statusor.h"
#include "control/api/auth/permission.h"

namespace openefs::control::efs {

// Mount targets and access points fall under the policy of their file system. Statuses are those of
// RecordStore::Read.
absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const ApiAction& action);

}  // namespace openefs::control::efs
