// The directories on a pod's volumes, which Kubernetes leaves to root.
#pragma once

#include "absl/status/status.h"
#include "host/kubernetes/pod_roles.h"

namespace openefs {

// Creates those that the roles need for the user openefs, and makes this process that user.
absl::Status PreparePodDirectories(const PodOptions& options);

}  // namespace openefs
