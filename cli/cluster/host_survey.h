// What `cluster replace-host` and `cluster certificates` share: finding a host's nodes, checking
// that the cluster can do without them, and revoking their certificates.
#pragma once

#include "absl/status/statusor.h"
#include "control/cluster/membership/host_inventory.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {

struct HostSurvey {
  ClusterConnection cluster;
  control::ReplicaAdmin replicas;
  pb::ClusterState state;
  control::Inventory nodes = {};
  calls::NodeNames revoked = {};

  bool CanRevoke() const { return cluster.security != nullptr; }
};

absl::StatusOr<HostSurvey> SurveyHosts(const ClusterLocation& location);

// FAILED_PRECONDITION: one of `nodes` is the caller, or a quorum or data would be lost with them.
absl::Status CheckDispensable(const HostSurvey& survey, const calls::NodeNames& nodes,
                              bool accept_one_zone_loss);

void PrintNodes(const HostSurvey& survey, const control::Inventory& nodes);
// Prints a note if `host` may have certificates that the cluster does not know of.
void NoteUnregisteredRoles(const control::Inventory& host);

// Returns when all metadata nodes that answer refuse `nodes`.
absl::Status RevokeAndAwait(HostSurvey& survey, const calls::NodeNames& nodes);

}  // namespace openefs::cli
