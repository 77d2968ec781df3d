// What `openefs backup set-store` checks before it changes anything. Calls block, and errors are
// for people.
#pragma once

#include <string>
#include <vector>

#include "control/backup/engine/stores.h"

namespace openefs::control {

// FAILED_PRECONDITION: the location would take the place of a store of this cluster, but lacks some
// of its recovery points. It is empty, not mounted, or an older copy.
absl::Status CheckKeepsRecoveryPoints(metadata::RecordStore& records, const StoreAccess& access);

// FAILED_PRECONDITION: a lifecycle rule would destroy backups. Returns what could not be checked,
// or only costs money.
absl::StatusOr<std::vector<std::string>> CheckStoreRules(const StoreAccess& access);

// As ObjectStore::DescribeExpiry, for all that a restore needs.
absl::StatusOr<std::string> DescribeStoreExpiry(ObjectStore& store);

}  // namespace openefs::control
