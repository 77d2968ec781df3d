// Gives each disk of a pod a data node.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "host/kubernetes/pod_roles.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// Stores and configures the data nodes that are missing. A pod that has lost its volume takes over
// those that the cluster knows at its addresses: an intact disk returns with its data, and an empty
// one is rebuilt. `speaker` is the pod's control node. UNAVAILABLE: one has not registered yet.
// FAILED_PRECONDITION: a disk that holds data is no longer listed.
absl::Status EnrolPodDisks(const PodOptions& options, const RoleConfig& speaker,
                           metadata::MetadataClient& client);

// Takes their configuration from the data nodes that the cluster has removed. Returns the listed
// disks that still have a data node.
absl::StatusOr<std::set<std::string>> RetireRemovedDisks(const PodOptions& options,
                                                         const pb::ClusterMap& map);

}  // namespace openefs
