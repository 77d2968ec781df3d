// How a new host becomes a member of a cluster: its side of enrolment.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "control/cluster/enrolment/join_token.h"
#include "control/cluster/enrolment/role_request.h"

namespace openefs::control {

struct HostRequest {
  std::string az;
  std::vector<RoleRequest> roles;  // at least one
  std::string host_id = {};        // tells the hosts apart that share an address
};

struct EnrolledRole {
  Role role = Role::kDataNode;
  NodeId node_id = 0;      // of this host alone, for ever
  std::string credential;  // PEM: the key, which was made here, its certificate, the authority's
};

struct Enrolled {
  std::string cluster_id;  // 16 bytes
  std::string authority;   // PEM, for `cluster_ca`
  std::string root_key;    // 64 hex digits; empty unless a role was asked for that needs it
  std::vector<MetadataNodeConfig> metadata_nodes;  // the members now
  int64_t lease_seconds = 0;
  int64_t time_ms = 0;              // the cluster's time
  std::vector<EnrolledRole> roles;  // in the order of the request
};

// Blocking; asks one member after the other. Each success takes new ids. INVALID_ARGUMENT: the
// request is wrong, or names a role that the token does not admit. ALREADY_EXISTS: an id that was
// asked for was given before. PERMISSION_DENIED: the token is not valid. RESOURCE_EXHAUSTED: too
// many wrong ones came from this host. FAILED_PRECONDITION: the cluster is not set up. UNAVAILABLE:
// nobody answers who has the token's authority; the reasons are in the log.
absl::StatusOr<Enrolled> Enrol(const JoinToken& token, const HostRequest& request);

}  // namespace openefs::control
