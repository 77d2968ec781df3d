#include "cli/backup/store_cluster.h"

#include <utility>

#include "cli/connection/find_root_key.h"
#include "control/records/system_client.h"
#include "metadata/rules.h"

namespace openefs::cli {

absl::StatusOr<StoreCluster> ConnectForStores(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> connection = ConnectToCluster(location);
  if (!connection.ok()) return connection.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*connection->client);
  if (!state.ok()) return state.status();
  absl::StatusOr<control::ReplicaAdmin> replicas = ConnectToReplicas(location);
  if (!replicas.ok()) return replicas.status();
  // A leader that has not answered says nothing about the feature version.
  if (!replicas->LeadersViews().contains(kSystemGroup)) {
    if (absl::Status led = replicas->AwaitLeaders(); !led.ok()) return led;
  }
  if (replicas->LeadersViews()[kSystemGroup].rules() < metadata::kRulesSnapshots) {
    return absl::FailedPreconditionError(
        "backups need a finalized upgrade: run `openefs cluster upgrade`");
  }
  metadata::RecordStore records(connection->client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records);
  if (!root_key.ok()) return root_key.status();
  return StoreCluster{*std::move(connection), state->map().cluster_id(), *root_key};
}

}  // namespace openefs::cli
