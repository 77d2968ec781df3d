// The procedure of `openefs cluster join`: makes this host part of a cluster, or adds roles and
// disks to it. It can be repeated after an interruption.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/enrolment/join_token.h"
#include "host/connection/remarks.h"
#include "host/setup/host_roles.h"

namespace openefs {

struct JoinedHost {
  std::string address;
  std::vector<HostRole> roles;
};

// Returns when all roles serve. With `no_start` it only writes their configuration. Errors are one
// line.
absl::StatusOr<JoinedHost> JoinCluster(const HostOptions& options, const control::JoinToken& token,
                                       Remarks& remarks);

}  // namespace openefs
