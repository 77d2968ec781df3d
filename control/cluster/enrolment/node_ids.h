// Ids of nodes that get a certificate: each is given once, for ever, or two hosts could prove that
// they are the same node.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "control/cluster/enrolment/role_request.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// The highest ids that are in use, or were.
struct HighestIds {
  NodeId metadata = 0;
  NodeId datanode = 0;
  // Nobody registers these. The first host has given itself the first id of each.
  NodeId frontend = 1;
  NodeId control = 1;
};

// In the order of `wanted`. Remembers what it gave, so that
// two hosts at once get different ones. ALREADY_EXISTS: an id that was asked for is not above all
// that were given, with the next one. Others are those of the record store.
absl::StatusOr<std::vector<NodeId>> TakeNodeIds(metadata::RecordStore& records, HighestIds highest,
                                                const std::vector<RoleRequest>& wanted);

}  // namespace openefs::control
