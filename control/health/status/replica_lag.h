// Tells a replica that lags from one whose newest entries are only in flight.
#pragma once

#include <map>

#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Whether every follower of a group has what is committed, or is about to. `leader` is the leader's
// view of the group, and `nodes` are the nodes that have answered.
bool FollowersKeepUp(const pb::MetadataNodeStatus::Group& leader,
                     const std::map<NodeId, pb::MetadataNodeStatus>& nodes);

}  // namespace openefs::control
