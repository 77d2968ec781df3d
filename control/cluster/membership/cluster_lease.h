// What only one process of the cluster may do at a time, such as restarting a host's roles.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Held until it is destroyed; some seconds longer if the process dies.
class ClusterLease {
 public:
  // Waits for whoever has it. `client` outlives the lease. DEADLINE_EXCEEDED: somebody had it for
  // all of patience_ms.
  static absl::StatusOr<std::unique_ptr<ClusterLease>> Take(metadata::MetadataClient* client,
                                                            const std::string& name,
                                                            int64_t patience_ms);
  ~ClusterLease();

  // Before each step that needs it: it runs out while this process is paused or cut off.
  // ABORTED: somebody else has it now.
  absl::Status Confirm();

 private:
  ClusterLease(metadata::MetadataClient* client, std::string name, std::string holder);
  absl::StatusOr<bool> Renew(uint32_t lease_ms);

  metadata::MetadataClient* const client_;
  const std::string name_;
  const std::string holder_;
  PeriodicWorker worker_;
};

}  // namespace openefs::control
