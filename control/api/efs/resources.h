// File systems, access points and mount targets of the caller's account.
#pragma once

#include <optional>
#include <string>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// A member of a request may be an id or an ARN. The id; an ARN of another account or region comes
// back as it is, and is then not found.
std::string IdOf(const Call& call, const std::string& id_or_arn);

std::optional<pb::EfsFileSystem> FindFileSystem(const Call& call, const std::string& id_or_arn);
std::optional<pb::EfsAccessPoint> FindAccessPoint(const Call& call, const std::string& id_or_arn);
std::optional<pb::EfsMountTarget> FindMountTarget(const Call& call, const std::string& id);

// Whether it takes changes: it is available, or the same procedure creates it.
bool IsAvailable(const Call& call, const pb::EfsFileSystem& file_system);

// Instead of the one that was found.
void Store(const Call& call, const pb::EfsFileSystem& file_system);
void Store(const Call& call, const pb::EfsAccessPoint& access_point);
void Store(const Call& call, const pb::EfsMountTarget& mount_target);

}  // namespace openefs::control::efs
