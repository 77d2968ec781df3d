// Runs beside the roles of a pod, and does what an operator does on a host. It sets a new cluster
// up, enrols disks and installs access keys. It is ready once any other pod may stop, which is what
// rolling updates and the disruption budget wait for.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/driver_keys.h"
#include "host/kubernetes/pod_roles.h"

namespace openefs {

struct AgentOptions {
  PodOptions pod;
  std::vector<DriverKeys::Source> keys;
};

// Ends the process at SIGTERM, and returns what keeps it from starting.
absl::Status RunPodAgent(const AgentOptions& options, Remarks& remarks);

}  // namespace openefs
