// Finds the pod's identity on its volume, or joins the cluster, or founds it, and then configures
// the roles.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/pod_roles.h"

namespace openefs {

// Tries again until it succeeds or SIGTERM comes. `node` is empty unless the pod has block volumes.
absl::Status PreparePod(const PodOptions& options, const std::string& node, Remarks& remarks);

}  // namespace openefs
