// Finds mount targets by the index of their places (efs_keys::MountTargetIn).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// Of the first `most` stored places that begin with `prefix`.
std::vector<std::string> MountTargetIdsAt(const Call& call, const std::string& prefix,
                                          uint32_t most);

// The stored ones that lead to `access_point`; empty: to the whole file system. A zone has one.
std::vector<pb::EfsMountTarget> MountTargetsLeadingTo(const Call& call,
                                                      const std::string& file_system,
                                                      const std::string& access_point);

}  // namespace openefs::control::efs
