// The nodes and disks of pods that keep their data in their nodes' directories.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/state_volumes.h"

namespace openefs {

struct NodeOptions {
  std::vector<std::string> nodes;  // NAME or NAME=ZONE
  std::string own_node;
  std::string path;
};

struct PodPlace {
  StateVolume volume;
  std::string zone;
};

// `name` is that of the StatefulSet. FAILED_PRECONDITION: a pod would lose its volume or zone.
absl::StatusOr<std::vector<PodPlace>> PlacePods(const std::string& name, const NodeOptions& options,
                                                const ClusterRecord& record, KubernetesClient& api);

// The paths of the disks that the StatefulSet has now, by their names.
absl::StatusOr<std::map<std::string, std::string>> ReadPresentDisks(KubernetesClient& api,
                                                                    const std::string& name);

// Records the `wanted` disks. FAILED_PRECONDITION: they lack one on which a pod has a data node.
absl::Status ChangeDisks(const std::map<std::string, std::string>& present,
                         const std::map<std::string, std::string>& wanted, ClusterRecord& record);

}  // namespace openefs
