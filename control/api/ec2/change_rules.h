// Changes to the rules of a security group. Both sides work alike.
#pragma once

#include "control/api/ec2/groups.h"

namespace openefs::control::ec2 {

QueryResult Authorize(const QueryCall& call, Side side);
QueryResult Revoke(const QueryCall& call, Side side);
QueryResult UpdateDescriptions(const QueryCall& call, Side side);

// For the rules of one side. InvalidPermission.Duplicate, RulesPerSecurityGroupLimitExceeded.
std::optional<ApiError> CheckRules(const Rules& rules);

// Keeps the groups that new rules name from being deleted meanwhile. InvalidGroup.NotFound.
std::optional<ApiError> HoldReferencedGroups(const QueryCall& call, const std::vector<Rule>& added);

}  // namespace openefs::control::ec2
