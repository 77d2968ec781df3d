// The two processes of the driver for Kubernetes volumes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/relay/cluster.h"

namespace openefs {

struct CsiOptions {
  std::string driver_name = "openefs.csi";
  std::string ca_file;
  std::string credentials_file;

  std::string endpoint;
  std::string cluster_name;
  std::vector<std::string> apis;

  std::string node_id;
  std::string kubelet_dir = "/var/lib/kubelet";
  // Each volume takes one of the 359 privileged ports that Linux uses for NFS.
  int64_t max_volumes = 250;
  std::vector<std::string> front_ends;
  relay::Cluster cluster;
};

// Both end the process at SIGTERM, and return what keeps them from serving.
absl::Status RunCsiController(const CsiOptions& given);
absl::Status RunCsiNode(const CsiOptions& given);

}  // namespace openefs
