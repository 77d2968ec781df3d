// What the actions on snapshots share.
#pragma once

#include <boost/json/object.hpp>
#include <optional>

#include "control/api/efs/call.h"
#include "control/cluster/groups/snapshot_coordinator.h"
#include "control/file_systems/snapshots/catalog.h"
#include "proto/efs.pb.h"

namespace openefs::control::api {

SnapshotCatalog CatalogOf(const efs::Call& call, const pb::EfsFileSystem& file_system);
SnapshotCoordinator CoordinatorOf(const efs::Call& call, const pb::EfsFileSystem& file_system);

// For a status of either.
ApiError SnapshotError(const absl::Status& status);

boost::json::object SnapshotDescription(const pb::EfsSnapshot& snapshot);
boost::json::object SnapshotPolicyDescription(const pb::EfsSnapshotPolicy& policy);

}  // namespace openefs::control::api
