// Keeps a copy of the cluster state up to date by fetching only what has changed.
#pragma once

#include <memory>

#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Asks for what is newer than `known`, which may be null.
pb::Operation GetClusterChanges(const pb::ClusterState* known);

// The state that the answer to that operation describes. It is `known` unless the answer has a
// later epoch: an earlier one comes from a replica that lags.
std::shared_ptr<const pb::ClusterState> ApplyClusterChanges(
    std::shared_ptr<const pb::ClusterState> known, pb::ClusterState answer);

}  // namespace openefs::metadata
