// Decides whether the cluster can do without a host for a while. Hosts that are in maintenance
// count as down even while they run, and so does every node that did not answer.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/records/maintenance_record.h"
#include "control/health/status/observation.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct MaintenanceAssessment {
  enum class Access { kReadWrite, kReadOnly, kNone };
  struct OneZoneFileSystem {
    std::string id;
    std::string zone;
    Access access = Access::kReadWrite;  // while the host is down
  };

  bool safe() const { return blockers.empty(); }

  std::vector<std::string> blockers;  // sentences, as are the warnings
  std::vector<std::string> warnings;
  std::vector<OneZoneFileSystem> one_zone;  // those with data on the host
};

// What an assessment needs beside the observation.
struct MaintenanceFacts {
  RepairBacklog backlog;                                     // as if the host were down
  std::map<std::string, std::vector<std::string>> one_zone;  // file system ids, by zone
};

// Blocks. Errors as CountRepairs and the record store.
absl::StatusOr<MaintenanceFacts> GatherMaintenanceFacts(metadata::MetadataClient& client,
                                                        const Observation& seen,
                                                        const MaintenanceWindow& window);

// Pure. With `accept_one_zone_outage`, such an outage is only a warning.
MaintenanceAssessment AssessMaintenance(const Observation& seen, const MaintenanceWindow& window,
                                        const MaintenanceFacts& facts, bool accept_one_zone_outage);

}  // namespace openefs::control
