// Gives each disk of a pod a data node.
#pragma once

#include "absl/status/status.h"
#include "cli/kubernetes/pod_roles.h"
#include "metadata/client/metadata_client.h"

namespace openefs::cli {

// Stores and configures the data nodes that are missing. A pod that has lost its volume takes over
// those that the cluster knows at its addresses: an intact disk returns with its data, and an empty
// one is rebuilt. `speaker` is the pod's control node. UNAVAILABLE: one has not registered yet.
absl::Status EnrolPodDisks(const PodOptions& options, const RoleConfig& speaker,
                           metadata::MetadataClient& client);

}  // namespace openefs::cli
