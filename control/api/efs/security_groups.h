// Security groups of mount targets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// Gives a mount target the `SecurityGroups` of the request, or the account's default group if it
// names none. SecurityGroupNotFound, SecurityGroupLimitExceeded.
std::optional<ApiError> SetSecurityGroups(const Call& call, pb::EfsMountTarget* mount_target);

ApiError SecurityGroupNotFound(const std::string& id);

// The ids of groups without members that inbound rules of the mount target name as their source.
std::vector<std::string> FindEmptySourceGroups(const Call& call,
                                               const pb::EfsMountTarget& mount_target);

}  // namespace openefs::control::efs
