// The procedure of `openefs cluster recover`: mends a stopped node's directory, compares its
// replicas with those of the other nodes, and makes it the only voter where it has the best one.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "host/connection/remarks.h"
#include "host/recovery/local_repair.h"
#include "host/recovery/recovery_plan.h"

namespace openefs {

struct RecoverOptions {
  LocalRepairOptions repair;    // its dry run, force and confirmation hold for the groups too
  std::vector<GroupId> groups;  // empty: all of the node
  // Called for each group, before any is recovered.
  std::function<void(const GroupPlan&)> show_group;
};

struct RecoveredNode {
  AfterRecovery next = AfterRecovery::kNothing;
  // For kRecoverOnPeers: the hosts, each with its groups.
  std::vector<std::pair<std::string, std::vector<GroupId>>> left_to_hosts = {};
};

// The process becomes the user of the node. ALREADY_EXISTS: the node is running.
absl::StatusOr<RecoveredNode> RecoverNode(const RoleConfig& config, const RecoverOptions& options,
                                          Remarks& remarks);

}  // namespace openefs
