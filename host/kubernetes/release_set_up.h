// Creates what must outlive a Helm release, and refuses values that would cost the cluster its
// data.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/block_volumes.h"
#include "host/kubernetes/pod_places.h"
#include "host/kubernetes/release_secrets.h"
#include "host/kubernetes/visitor.h"

namespace openefs {

struct SetUpOptions {
  std::string name;
  NodeOptions nodes;
  std::map<std::string, std::string> disks;  // paths by name
  std::string own_state;                     // where this node's --path is mounted; may be empty
  BlockVolumeOptions volumes;
  SecretOptions secrets;
  std::map<std::string, std::string> settings;  // by role
  std::function<decltype(AskRunningPods)> ask_pods = AskRunningPods;
};

// It runs before each installation and upgrade, and can be repeated.
absl::Status SetUpRelease(const SetUpOptions& options, Remarks& remarks);
// Its part that calls Kubernetes.
absl::Status SetUpRelease(const SetUpOptions& options, KubernetesClient& api, Remarks& remarks);

}  // namespace openefs
