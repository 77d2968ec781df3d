// A connection for commands that register a backup store.
#pragma once

#include <string>

#include "common/crypto/root_key.h"
#include "host/connection/cluster_connection.h"

namespace openefs {

struct StoreCluster {
  ClusterConnection connection;
  std::string id;
  RootKeyPtr root_key;
};

absl::StatusOr<StoreCluster> ConnectForStores(const ClusterLocation& location);

}  // namespace openefs
