// Returns all cold data to the disks, and ends the bucket's use.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remarks.h"

namespace openefs {

struct BucketDrainOptions {
  ClusterLocation location;
  std::function<absl::Status()> confirm = nullptr;  // asked before any download; an error cancels
  bool no_wait = false;
};

// The control nodes go on with it if this process ends.
absl::Status RunBucketDrain(const BucketDrainOptions& options, Remarks& remarks);

}  // namespace openefs
