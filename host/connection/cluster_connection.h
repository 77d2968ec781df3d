// How a subcommand that is not a role itself reaches a running cluster.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "control/cluster/nodes/replica_admin.h"
#include "host/connection/remarks.h"
#include "host/connection/role_addresses.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// What the user said about where the cluster is; the configuration of any role wins.
struct ClusterLocation {
  std::string config;
  std::string data_dir = "openefs-data";
};

struct ClusterConnection {
  calls::SecurityPtr security;  // null: in clear
  std::vector<RoleAddress> metadata_nodes;
  std::unique_ptr<metadata::MetadataClient> client;
};

// Connects in the background: a cluster that is down is noticed by the calls.
absl::StatusOr<ClusterConnection> ConnectToCluster(const ClusterLocation& location);
// The same for a procedure that could not finish below kOldestServedRules. UNAVAILABLE: the
// cluster awaits the finalization of its upgrade.
absl::StatusOr<ClusterConnection> ConnectToServingCluster(const ClusterLocation& location);

// For changing its metadata replicas: has found them, and tells `progress` how far each change is.
absl::StatusOr<control::ReplicaAdmin> ConnectToReplicas(const ClusterLocation& location,
                                                        Remarks* progress = nullptr);
// Says a line if groups 0 and 1 have fewer than three voters.
void WarnOfFewVoters(const control::MetadataNodes& nodes, Remarks& remarks);

// $OPENEFS_CONFIG_DIR, or else /etc/openefs.
std::string HostConfigDirectory();

// The configuration of a role of this host that may administer the cluster. Empty: there is none.
// One that this user may not look at counts, so that the error names the cause.
std::string FindHostConfig();

}  // namespace openefs
