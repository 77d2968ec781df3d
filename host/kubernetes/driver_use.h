// Whether nodes may lose the CSI driver. Without it, pods with its volumes would hang, and could
// not be deleted.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

// FAILED_PRECONDITION names the pods on `nodes`, or on any node if that is empty.
absl::Status CheckDriverIsUnused(KubernetesClient& api, const std::string& driver,
                                 const std::set<std::string>& nodes);

}  // namespace openefs
