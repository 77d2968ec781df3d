#include "host/stores/store_cluster.h"

#include <utility>

#include "control/core/records/system_client.h"
#include "host/connection/find_root_key.h"

namespace openefs {

absl::StatusOr<StoreCluster> ConnectForStores(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> connection = ConnectToCluster(location);
  if (!connection.ok()) return connection.status();
  const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*connection->client);
  if (!state.ok()) return state.status();
  metadata::RecordStore records(connection->client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records);
  if (!root_key.ok()) return root_key.status();
  return StoreCluster{*std::move(connection), state->map().cluster_id(), *root_key};
}

}  // namespace openefs
