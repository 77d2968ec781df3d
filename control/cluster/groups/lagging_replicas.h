// Whether a metadata group has a replica from which a recovery would go far back in time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/cluster/nodes/replica_admin.h"

namespace openefs::control {

// The groups whose voters and standbys have all answered, and lack at most seconds of the log.
std::set<GroupId> GroupsInStep(const GroupViews& leaders,
                               const std::map<NodeId, pb::MetadataNodeStatus>& nodes);

// Asks the metadata nodes on demand, and remembers their answers for a while. Any thread.
class LaggingReplicas {
 public:
  explicit LaggingReplicas(ConnectReplicas connect) : connect_(std::move(connect)) {}

  // Also true if the group has no leader that answers. Blocks for seconds while a node is silent.
  bool AnyIn(GroupId group, const Clock& clock, const std::shared_ptr<StopSignal>& signal);

 private:
  const ConnectReplicas connect_;

  Mutex mu_;
  std::unique_ptr<ReplicaAdmin> nodes_ ABSL_GUARDED_BY(mu_);
  std::set<GroupId> in_step_ ABSL_GUARDED_BY(mu_);
  int64_t asked_ms_ ABSL_GUARDED_BY(mu_) = INT64_MIN;  // monotonic
};

}  // namespace openefs::control
