// What `openefs cluster status --json` and the API say of a cluster.
#pragma once

#include <boost/json/object.hpp>
#include <vector>

#include "control/nodes/metadata_nodes.h"
#include "control/repair/repair_backlog.h"
#include "proto/cluster.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// `state` and `backlog` are null where no majority of metadata nodes answers; only what the nodes
// say of themselves is told then. The keys are in docs/operators/monitoring.md.
boost::json::object DescribeCluster(const MetadataNodes& metadata, const pb::ClusterState* state,
                                    const RepairBacklog* backlog,
                                    const std::vector<pb::NameClash>& clashes = {});

}  // namespace openefs::control
