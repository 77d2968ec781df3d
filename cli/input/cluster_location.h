// The flags that say where the cluster is.
#pragma once

#include "host/connection/cluster_connection.h"

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

// Adds `--config` and `--data-dir`.
void AddClusterLocationOptions(CLI::App& command, ClusterLocation* location);

}  // namespace openefs::cli
