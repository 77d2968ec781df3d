// A connection for commands that register a backup store.
#pragma once

#include <string>

#include "cli/connection/cluster_connection.h"
#include "common/crypto/root_key.h"

namespace openefs::cli {

struct StoreCluster {
  ClusterConnection connection;
  std::string id;
  RootKeyPtr root_key;
};

// FAILED_PRECONDITION: the cluster's upgrade is not finalized.
absl::StatusOr<StoreCluster> ConnectForStores(const ClusterLocation& location);

}  // namespace openefs::cli
