// What the pods of a release know of each other before their cluster serves, and after a pod has
// lost its volume. It is the ConfigMap NAME-cluster, which outlives the release.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

struct ClusterRecord {
  std::map<std::string, std::string> zones;            // of every pod, by its name
  std::set<std::string> empty_pods;                    // that found no cluster on their volumes
  std::string cluster_id;                              // 16 bytes; empty: no pod has a cluster
  std::string authority;                               // PEM
  std::map<std::string, std::set<std::string>> disks;  // that have data nodes, by pod
  std::map<std::string, std::string> disk_paths;       // by the disks' names
  std::map<std::string, std::string> node_zones;       // as in HelmRelease
  std::string value_problems;  // a line "NAME: why" for each value that is not in effect

  bool operator==(const ClusterRecord&) const = default;
};

// Of the StatefulSet `name`. It is the name of the pod's Service too.
std::string PodName(const std::string& name, size_t ordinal);

// A record that does not exist is empty.
absl::StatusOr<ClusterRecord> ReadClusterRecord(KubernetesClient& api, const std::string& name);

// A compare-and-swap: calls `change` again if somebody else was faster. Returns the new record.
absl::StatusOr<ClusterRecord> ChangeClusterRecord(
    KubernetesClient& api, const std::string& name,
    const std::function<absl::Status(ClusterRecord&)>& change);

}  // namespace openefs
