// The node process: the relay, CSI's identity and node services, and the registration with kubelet.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/relay/cluster.h"

namespace openefs::csi {

struct NodeOptions {
  std::string driver_name;
  std::string node_id;
  std::string kubelet_dir;  // absolute, and the same as on the host
  int64_t max_volumes = 0;  // that the scheduler may place here; 0: any number
  std::function<absl::StatusOr<relay::Cluster>()> load_cluster;  // as the relay takes it
};

class Node {
 public:
  // Serves the existing mounts again before anything else. ABORTED: another process serves this
  // node; call again to take over when it ends.
  static absl::StatusOr<std::unique_ptr<Node>> Start(const NodeOptions& options);

  // Waits for running calls, which a cluster that is down can hold up for ever.
  virtual ~Node() = default;

  // Fails until kubelet has called, which it never does in a directory that it has moved out of.
  virtual absl::Status CheckFoundByKubelet() const = 0;

  // Makes kubelet stop calling. Mounts go on working.
  virtual void Deregister() = 0;
};

}  // namespace openefs::csi
