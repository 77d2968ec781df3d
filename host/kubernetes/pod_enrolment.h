// How a pod with an empty volume gets the ids and certificates of its metadata node, control node
// and front-end. Its agent adds the data nodes once the cluster answers.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/pod_roles.h"

namespace openefs {

// Both store the metadata node last, so a pod that has one has all three.

// With the record's cluster id, or else a new one that nobody else knows yet. Nothing runs yet.
absl::Status FoundClusterInPod(const PodOptions& options, const ClusterRecord& record);

// Asks the other pods, which must have a quorum.
absl::Status JoinClusterInPod(const PodOptions& options, const ClusterRecord& record);

}  // namespace openefs
