// The error for an object in an offline storage class, which must be restored before a read.
#pragma once

#include "absl/status/status.h"

namespace openefs::control {

// Returns `error` with that cause. ObjectStore::Get gives it the code DATA_LOSS.
absl::Status AsArchived(absl::Status error);
bool IsArchived(const absl::Status& status);

}  // namespace openefs::control
