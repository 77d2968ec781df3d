// The steps by which a host leaves its cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "host/setup/host_roles.h"

namespace openefs {

struct LeaveOptions {
  HostOptions host;
  bool force = false;
  bool skip_data_check = false;
};

enum class LeaveStep {
  kDrainDataNodes,
  kCheckBlobs,  // are readable without this host
  kStopFrontEnd,
  kStopDataNodes,
  kAwaitDataNodesDown,
  kRemoveDataNodes,
  kEndOwnHalt,
  kRemoveReplica,
  kStopOtherRoles,
};

// `missing` names the data nodes that the cluster lacks to drain this host; empty: none.
// FAILED_PRECONDITION: leaving would give up more than the options allow.
absl::StatusOr<std::vector<LeaveStep>> PlanLeave(const LeaveOptions& options,
                                                 const std::vector<HostRole>& roles,
                                                 const std::string& missing);

}  // namespace openefs
