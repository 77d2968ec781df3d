// What PutFileSystemPolicy asks besides Policy::Parse, before it stores a policy. Messages are the
// text of its InvalidPolicyException.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/policy/policy.h"

namespace openefs::policy {

// A line for each statement that allows nothing because it cannot be evaluated.
std::vector<std::string> Warnings(const Policy& policy);

// The accounts, users and roles that have to exist; each once. A role that is only allowed
// something may get its first access key later.
std::vector<std::string> NamedPrincipals(const Policy& policy);

// For one of them that does not. Terraform knows the text and tries again for a while, because a
// user that was just made may not be known everywhere.
absl::Status NoSuchPrincipal(const std::string& name);

// INVALID_ARGUMENT if a statement names only other resources than the file system, so that it would
// never be asked.
absl::Status CheckResources(const Policy& policy, const std::string& file_system_arn);

// INVALID_ARGUMENT if who puts the policy could not put another one afterwards. `put` is the
// request to put it; `identity` the policy of who does.
absl::Status CheckLockout(const Policy& policy, const Request& put, const Policy& identity);

}  // namespace openefs::policy
