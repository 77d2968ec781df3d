// What `openefs cluster join` makes of its options, its token and the roles that the host has. It
// looks at the host's disks, addresses and ports, writes nothing, and asks the cluster nothing.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/enrolment/enrol.h"
#include "control/cluster/enrolment/join_token.h"
#include "host/connection/remarks.h"
#include "host/setup/host_roles.h"

namespace openefs {

struct JoinPlan {
  HostOptions options;  // with the token's roles, unless the command names some
  std::string address;  // to advertise
  // In the order in which they start. Those that are not written lack what only the cluster knows.
  std::vector<HostRole> roles;
  // The host also gets a metadata node if its zone has none, which only its control node can ask.
  bool offers_metadata = false;
};

// `roles` are those that are written. Errors are one line.
absl::StatusOr<JoinPlan> PlanJoin(HostOptions options, const control::JoinToken& token,
                                  std::vector<HostRole> roles, Remarks& remarks);

// FAILED_PRECONDITION: the host must not take what the cluster has answered, because of its clock
// or because it is part of another cluster. Pure.
absl::Status CheckEnrolment(const control::Enrolled& enrolled, const std::vector<HostRole>& roles,
                            int64_t wall_ms);

// For a new metadata node whose configuration has the cluster's members. Pure.
void ListSelfAsMember(RoleConfig* metadata);

}  // namespace openefs
