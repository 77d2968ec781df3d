// The steps of `openefs cluster maintenance`. They block. An error means that the cluster could not
// be asked, or does not know the host; a refusal is part of the outcome.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "control/cluster/nodes/replica_admin.h"
#include "control/health/maintenance/assessment.h"
#include "control/health/status/observer.h"

namespace openefs::control {

struct MaintenanceRequest {
  std::string host;  // a name or an address; empty: the whole cluster
  std::string reason;
  uint64_t duration_ms = 0;
  bool accept_one_zone_outage = false;
  bool force = false;  // start or end it despite blockers
};

struct MaintenanceOutcome {
  MaintenanceWindow window;
  MaintenanceAssessment assessment;
  bool in_maintenance = false;  // afterwards
};

class MaintenanceAdmin {
 public:
  // Both outlive it.
  MaintenanceAdmin(metadata::MetadataClient* client, ClusterObserver* observer)
      : client_(client), observer_(observer), records_(client) {}

  // Changes nothing, so the answer can be outdated at once.
  absl::StatusOr<MaintenanceOutcome> Check(const MaintenanceRequest& request);
  // Checks and, if that allows it, opens or renews the window. It holds the lock of rolling
  // restarts meanwhile.
  absl::StatusOr<MaintenanceOutcome> Start(const MaintenanceRequest& request);
  // After a start. Moves the host's leaders, and waits for its addresses to move. What has not
  // moved in time is added to the warnings.
  absl::Status Evacuate(ReplicaAdmin& replicas, MaintenanceOutcome& outcome);
  // Nodes that are still down are its blockers.
  absl::StatusOr<MaintenanceOutcome> End(const MaintenanceRequest& request);

 private:
  absl::StatusOr<MaintenanceOutcome> Find(const std::string& host);

  metadata::MetadataClient* const client_;
  ClusterObserver* const observer_;
  metadata::RecordStore records_;
  Observation seen_;  // by the latest Find
};

}  // namespace openefs::control
