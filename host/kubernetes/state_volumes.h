// The PersistentVolume of each pod: a directory on one node, which ties the pod to that node.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

struct StateVolume {
  std::string pod;
  std::string node;
  std::string path;
};

// Volumes have no namespace, so the name has it.
std::string StateVolumeName(const KubernetesClient& api, const std::string& pod);

absl::StatusOr<std::optional<StateVolume>> FindStateVolume(KubernetesClient& api,
                                                           const std::string& pod);

// Creates the volume for the pod's claim, or makes it available again if its claim was deleted.
absl::Status ProvideStateVolume(KubernetesClient& api, const StateVolume& volume);

// Empty: the node has no such label. `label` is escaped as part of a JSON pointer.
absl::StatusOr<std::string> ReadNodeLabel(KubernetesClient& api, const std::string& node,
                                          const std::string& label);

}  // namespace openefs
