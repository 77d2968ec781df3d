// Has running metadata nodes check their replicas (metadata/service/live_check.h).
#pragma once

#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/calls/channel.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs {

// `what` is "node 1 group 0", or "node 1" with an error.
using CheckListener =
    absl::FunctionRef<void(const std::string& what, const absl::StatusOr<pb::StoreCheckStatus>&)>;

// The nodes work at the same time, each on one replica and at its own pace. `listener` hears of the
// replicas in order, on the calling thread. It waits for the end, however long that takes.
void CheckMetadataNodes(const std::map<NodeId, calls::Caller*>& nodes, CheckListener listener);

}  // namespace openefs
