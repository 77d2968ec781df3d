// What the commands that set a bucket or a backup store make of its lifecycle rules.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs::control {

struct StoreRules {
  absl::StatusOr<std::string> expiry;  // as ObjectStore::DescribeExpiry
  bool keeps_deleted = false;          // as ObjectStore::KeepsDeletedObjects
  // For people: what a rule would destroy, and what is deleted.
  std::string destroyed;
  std::string deleted;
};

// Returns what could not be checked, or only costs money. FAILED_PRECONDITION: a rule does harm.
absl::StatusOr<std::vector<std::string>> NoticesOnRules(const StoreRules& rules);

}  // namespace openefs::control
