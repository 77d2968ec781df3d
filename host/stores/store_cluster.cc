#include "host/stores/store_cluster.h"

#include <utility>

#include "common/assign_or_return.h"
#include "control/core/records/system_client.h"
#include "host/connection/find_root_key.h"
#include "metadata/rules.h"

namespace openefs::cli {

absl::StatusOr<StoreCluster> ConnectForStores(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> connection = ConnectToCluster(location);
  if (!connection.ok()) return connection.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*connection->client);
  if (!state.ok()) return state.status();
  absl::StatusOr<control::ReplicaAdmin> replicas = ConnectToReplicas(location);
  if (!replicas.ok()) return replicas.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto system, replicas->AwaitSystemGroup());
  if (system.rules() < metadata::kRulesSnapshots) {
    return absl::FailedPreconditionError(
        "backups need a finalized upgrade: run `openefs cluster upgrade`");
  }
  metadata::RecordStore records(connection->client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records);
  if (!root_key.ok()) return root_key.status();
  return StoreCluster{*std::move(connection), state->map().cluster_id(), *root_key};
}

}  // namespace openefs::cli
