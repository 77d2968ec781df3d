// Makes another cluster's recovery points restorable here.
#pragma once

#include "absl/status/status.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remarks.h"
#include "host/stores/store_options.h"

namespace openefs {

struct AttachOptions {
  ClusterLocation location;
  BackupStoreOptions store;
};

// It can be repeated, and then imports the newer points.
absl::Status RunAttach(const AttachOptions& options, Remarks& remarks);

}  // namespace openefs
