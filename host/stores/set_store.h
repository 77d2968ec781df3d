// Chooses where new backups go.
#pragma once

#include "absl/status/status.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remarks.h"
#include "host/stores/store_options.h"

namespace openefs {

struct SetStoreOptions {
  ClusterLocation location;
  BackupStoreOptions store;
  bool accept_lost_backups = false;
};

// Tests the store from every control node first. Creates the recovery key if its file is missing.
absl::Status RunSetStore(const SetStoreOptions& options, Remarks& remarks);

}  // namespace openefs
