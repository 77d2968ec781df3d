#include "common/policy/checks.h"

#include <set>

#include "common/policy/statement.h"

namespace openefs::policy {

std::vector<std::string> Warnings(const Policy& policy) {
  std::vector<std::string> warnings;
  for (const Statement& statement : policy.statements()) {
    if (statement.unsupported.empty() || !statement.MayApply()) continue;
    warnings.push_back(statement.name + " allows nothing: " + statement.unsupported);
  }
  return warnings;
}

std::vector<std::string> NamedPrincipals(const Policy& policy) {
  std::set<std::string> names;
  for (const Statement& statement : policy.statements()) {
    for (const std::string& arn : statement.principals.arns) {
      if (!statement.allows || arn.find(":role/") == arn.npos) names.insert(arn);
    }
    names.insert(statement.principals.accounts.begin(), statement.principals.accounts.end());
  }
  return {names.begin(), names.end()};
}

absl::Status NoSuchPrincipal(const std::string& name) {
  return absl::InvalidArgumentError("Policy contains invalid Principal block: \"" + name +
                                    "\" does not exist");
}

absl::Status CheckResources(const Policy& policy, const std::string& file_system_arn) {
  for (const Statement& statement : policy.statements()) {
    if (statement.resources.Match(file_system_arn)) continue;
    return absl::InvalidArgumentError(
        statement.name + ": Resource does not name this file system, " + file_system_arn);
  }
  return absl::OkStatus();
}

absl::Status CheckLockout(const Policy& policy, const Request& put, const Policy& identity) {
  const Decision again = Decide(put, identity, policy);
  if (again.allowed) return absl::OkStatus();
  return absl::InvalidArgumentError("you could not change this policy any more (" + again.reason +
                                    "); set BypassPolicyLockoutSafetyCheck to apply it anyway");
}

}  // namespace openefs::policy
