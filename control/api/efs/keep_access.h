// The security groups of a mount target that is added without naming any, for the console and the
// command line. EFS would give it the default group, which may open a restricted file system.
#pragma once

#include <optional>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// Gives the new mount target the groups that the other mount targets share, or else those of the
// last one that was deleted. An access point without either follows its file system.
std::optional<ApiError> KeepAccess(const Call& call, pb::EfsMountTarget* mount_target);

}  // namespace openefs::control::efs
