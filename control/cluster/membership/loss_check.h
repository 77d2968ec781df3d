// Whether the cluster can lose some nodes for good, all at once. Pure. FAILED_PRECONDITION says
// what must be done first.
#pragma once

#include <map>
#include <string>

#include "absl/status/status.h"
#include "common/calls/revocation_list.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Every metadata group in which they vote keeps a quorum of healthy replicas. `answers` are those
// of the metadata nodes that are up. A stolen host must be cut off at once, so an interruption
// of a quorum is no error, and is only described.
absl::Status CheckQuorumsWithout(const std::map<NodeId, pb::MetadataNodeStatus>& answers,
                                 const pb::ClusterState& state, const calls::NodeNames& lost,
                                 std::string* interruption = nullptr);

// Every placement group that they store stays readable from data nodes that are up. With
// `except_one_zone`, that is required of Regional data only.
absl::Status CheckReadableWithout(const pb::ClusterMap& map, const calls::NodeNames& lost,
                                  bool except_one_zone);

}  // namespace openefs::control
